using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>Refuses every write.</summary>
internal sealed class AlwaysDeny : IValidatingAdmission
{
    public string Name => "AlwaysDeny";

    public bool Handles(AdmissionOperation operation) => true;

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel) =>
        throw attributes.Forbid("admission control is denying all modifications");
}
