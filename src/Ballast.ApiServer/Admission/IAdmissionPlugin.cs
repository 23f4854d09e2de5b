using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission;

/// <summary>
/// A named check or change on writes. All mutating ones run first, in registration order, then all validating ones; the first refusal ends
/// it. A plugin may be called more than once for one request (conflict retries): it keeps nothing between calls.
/// </summary>
public interface IAdmissionPlugin
{
    /// <summary>As <c>--enable-admission-plugins</c> spells it.</summary>
    string Name { get; }

    bool Handles(AdmissionOperation operation);
}

public interface IMutatingAdmission : IAdmissionPlugin
{
    /// <exception cref="StatusException">The refusal, mostly Forbidden.</exception>
    ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel);
}

public interface IValidatingAdmission : IAdmissionPlugin
{
    /// <exception cref="StatusException">The refusal, mostly Forbidden.</exception>
    ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel);
}
