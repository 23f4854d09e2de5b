using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission;

/// <summary>Runs the plugins on every write, in their order: first the mutating ones, then the validating ones.</summary>
public sealed class AdmissionChain(IReadOnlyList<IAdmissionPlugin> plugins) : IWriteAdmission
{
    private readonly IMutatingAdmission[] _mutating = [.. plugins.OfType<IMutatingAdmission>()];
    private readonly IValidatingAdmission[] _validating = [.. plugins.OfType<IValidatingAdmission>()];

    public async ValueTask MutateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        foreach (var plugin in _mutating)
            if (plugin.Handles(attributes.Operation))
                await plugin.AdmitAsync(attributes, cancel);
        if (attributes.Reinvocation is { IsNeeded: true, IsSecondRound: false } reinvocation)
        {
            reinvocation.IsSecondRound = true;
            await MutateAsync(attributes, cancel);
        }
    }

    public async ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        foreach (var plugin in _validating)
            if (plugin.Handles(attributes.Operation))
                await plugin.ValidateAsync(attributes, cancel);
    }
}
