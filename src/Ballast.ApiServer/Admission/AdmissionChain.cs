using System.Diagnostics;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission;

/// <summary>Runs the plugins on every write, in their order: first the mutating ones, then the validating ones.</summary>
public sealed class AdmissionChain(IReadOnlyList<IAdmissionPlugin> plugins) : IWriteAdmission
{
    private readonly Step _mutating = Step.Of<IMutatingAdmission>(plugins, "admit", plugin => plugin.AdmitAsync);
    private readonly Step _validating = Step.Of<IValidatingAdmission>(plugins, "validate", plugin => plugin.ValidateAsync);

    private delegate ValueTask Call(AdmissionAttributes attributes, CancellationToken cancel);

    public async ValueTask MutateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        await _mutating.RunAsync(attributes, cancel);
        if (attributes.Reinvocation is { IsNeeded: true, IsSecondRound: false } reinvocation)
        {
            reinvocation.IsSecondRound = true;
            await _mutating.RunAsync(attributes, cancel);
        }
    }

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel) => _validating.RunAsync(attributes, cancel);

    private sealed record TimedPlugin(IAdmissionPlugin Plugin, Call Call, AdmissionTimer Timer);

    private sealed class Step(TimedPlugin[] plugins, AdmissionTimer whole)
    {
        public static Step Of<T>(IEnumerable<IAdmissionPlugin> all, string type, Func<T, Call> call)
            where T : IAdmissionPlugin =>
            new(
                [.. all.OfType<T>().Select(p => new TimedPlugin(p, call(p), AdmissionTimer.OfPlugin(p.Name, type)))],
                AdmissionTimer.OfStep(type)
            );

        public async ValueTask RunAsync(AdmissionAttributes attributes, CancellationToken cancel)
        {
            var operation = attributes.Operation;
            var started = Stopwatch.GetTimestamp();
            var previous = started;
            foreach (var (plugin, call, timer) in plugins)
            {
                if (!plugin.Handles(operation))
                    continue;
                try
                {
                    await call(attributes, cancel);
                }
                catch
                {
                    timer.Record(operation, previous, isRejected: true);
                    whole.Record(operation, started, isRejected: true);
                    throw;
                }
                previous = timer.Record(operation, previous, isRejected: false);
            }
            whole.Record(operation, started, isRejected: false);
        }
    }
}
