namespace Ballast.ApiServer.Registry;

/// <summary>Admission control for writes. Called once per attempt; stateless.</summary>
/// <exception cref="Ballast.ApiMachinery.Objects.StatusException">The refusal.</exception>
public interface IWriteAdmission
{
    /// <summary>May change the document. After the strategy's defaults and before it prepares the document and validates it.</summary>
    ValueTask MutateAsync(AdmissionAttributes attributes, CancellationToken cancel);

    /// <summary>Sees the document as it will be stored.</summary>
    ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel);
}
