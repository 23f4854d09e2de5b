using Ballast.Client.LeaderElection;
using Ballast.Client.Remediation;
using k8s.Models;

namespace Ballast.Drills.Stages;

internal static class FrozenLeaders
{
    extension(Stage stage)
    {
        /// <summary>
        /// Waits until these leaders would be replaced early if they froze. After an earlier scenario's takeover they rightly would not.
        /// </summary>
        public async Task UntilReplaceableAsync(params string[] components)
        {
            var api = stage.Target.Api;
            var time = stage.Target.Time;
            var log = await RemediationLog.ReadAsync(api, stage.Cancel);
            Stage.Require(log.PauseAt(time.GetUtcNow()) is null, "remediation is paused");
            await stage.UntilAsync("the leaders have settled", async cancel =>
            {
                foreach (var component in components)
                {
                    var lease = (await api.Resources<V1Lease>().GetAsync("kube-system", component, cancel)).Spec;
                    if (!(lease.RenewTime - lease.AcquireTime >= FrozenTakeover.SettlingTime))
                        return false;
                }

                var kind = RemediationKind.LeaderTakeover;
                var roomForAll = kind with { Limit = kind.Limit - components.Length + 1 };
                return !(await RemediationLog.ReadAsync(api, cancel)).IsExhausted(roomForAll, time.GetUtcNow());
            });
        }
    }
}
