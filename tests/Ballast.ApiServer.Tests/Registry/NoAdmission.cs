using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Tests.Registry;

internal sealed class NoAdmission : IWriteAdmission
{
    public ValueTask MutateAsync(AdmissionAttributes attributes, CancellationToken cancel) => ValueTask.CompletedTask;

    public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel) => ValueTask.CompletedTask;
}
