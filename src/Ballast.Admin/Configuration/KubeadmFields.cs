using System.Text.Json.Nodes;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>The kinds of fields that several of kubeadm's documents have.</summary>
internal static class KubeadmFields
{
    extension(ConfigurationField setting)
    {
        public IReadOnlyList<string> Texts() => [.. setting.Items().Select(item => item.Text() ?? "")];

        /// <summary>A component's flags: a map in v1beta3, a list of <c>name</c> and <c>value</c> in v1beta4.</summary>
        public IReadOnlyList<KeyValuePair<string, string>> Arguments() =>
            [.. setting.ArgumentFields().Select(flag => KeyValuePair.Create(flag.Name, flag.Value.Text() ?? ""))];

        /// <summary>Like <see cref="Arguments"/>, with the place of each value. Dashes before a name are dropped.</summary>
        public IReadOnlyList<(string Name, ConfigurationField Value)> ArgumentFields() =>
            setting.Value is JsonObject
                ? [.. setting.Entries().Select(entry => (entry.Key.TrimStart('-'), entry.Value))]
                : [.. setting.Items().Select(item => (item["name"].Required("audit-log-maxage").TrimStart('-'), item["value"]))];

        /// <summary>Null if it is absent, or if <paramref name="parse"/> refuses it.</summary>
        public T? Parsed<T>(Func<string, T> parse)
            where T : class
        {
            try
            {
                return setting.Text() is { } text ? parse(text) : null;
            }
            catch (ClusterException wrong)
            {
                setting.Mistyped(wrong.Message);
                return null;
            }
        }

        public KeyAlgorithm? KeyAlgorithm()
        {
            if (setting.Text() is not { } text)
                return null;
            if (KeyAlgorithms.TryParse(text, out var algorithm))
                return algorithm;
            setting.Refuse($"\"{text}\" is not supported: use {string.Join(" or ", KeyAlgorithms.Names)}");
            return null;
        }

        public string AbsolutePath(string example)
        {
            var path = setting.Required(example);
            if (!path.StartsWith('/') || path.Any(char.IsControl))
                setting.Mistyped($"is \"{path}\", but should be an absolute path like {example}");
            return path;
        }

        /// <summary>Reports what one of the API's rules for names finds.</summary>
        public void Check(Func<string, IEnumerable<string>> rule)
        {
            if (setting.Text() is { } text && rule(text).FirstOrDefault() is { } problem)
                setting.Refuse($"is \"{text}\", but {problem}");
        }

        /// <param name="kubeadms">The time that kubeadm prints as its default.</param>
        public void IgnoreTimeout(string kubeadms) => setting.Ignore("one limit serves for all waits: --wait", kubeadms);

        /// <summary>The field <c>timeouts</c>.</summary>
        public void IgnoreTimeouts()
        {
            setting["controlPlaneComponentHealthCheck"].IgnoreTimeout("4m");
            setting["discovery"].IgnoreTimeout("5m");
            setting["etcdAPICall"].IgnoreTimeout("2m");
            setting["kubeletHealthCheck"].IgnoreTimeout("4m");
            setting["kubernetesAPICall"].IgnoreTimeout("1m");
            setting["tlsBootstrap"].IgnoreTimeout("5m");
            setting["upgradeManifests"].IgnoreTimeout("5m");
        }
    }
}
