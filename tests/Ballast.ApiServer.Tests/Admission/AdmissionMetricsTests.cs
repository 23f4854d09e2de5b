using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Tests.Admission;

public sealed class AdmissionMetricsTests
{
    [Fact]
    public async Task Each_call_of_a_plugin_is_counted_once_however_often_metrics_are_scraped()
    {
        var chain = new AdmissionChain([new NoDeletes()]);
        await ValidateAsync(AdmissionOperation.Create);
        await ExportedMetrics.ReadAsync();
        await ValidateAsync(AdmissionOperation.Create);
        await ValidateAsync(AdmissionOperation.Create);
        await Assert.ThrowsAsync<StatusException>(() => ValidateAsync(AdmissionOperation.Delete));

        var metrics = await ExportedMetrics.ReadAsync();
        const string Plugin = """apiserver_admission_controller_admission_duration_seconds_count{name="NoDeletes",type="validate",""";
        Assert.Contains(Plugin + """operation="CREATE",rejected="false"} 3""", metrics);
        Assert.Contains(Plugin + """operation="DELETE",rejected="true"} 1""", metrics);
        Assert.Contains("""step_admission_duration_seconds_count{type="validate",operation="DELETE",rejected="true"}""", metrics);

        async Task ValidateAsync(AdmissionOperation operation) =>
            await chain.ValidateAsync(new(operation, null!, null!, null, null), TestContext.Current.CancellationToken);
    }

    private sealed class NoDeletes : IValidatingAdmission
    {
        public string Name => "NoDeletes";

        public bool Handles(AdmissionOperation operation) => true;

        public ValueTask ValidateAsync(AdmissionAttributes attributes, CancellationToken cancel) =>
            attributes.Operation == AdmissionOperation.Delete ? throw StatusException.BadRequest("no") : default;
    }
}
