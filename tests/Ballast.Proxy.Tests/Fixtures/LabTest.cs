namespace Ballast.Proxy.Tests.Fixtures;

/// <summary>The tests of a class share one <see cref="Lab"/>. Each fails if a proxy logs an error.</summary>
public abstract class LabTest(Lab lab) : LabTest<Lab>(lab);

/// <inheritdoc cref="LabTest"/>
public abstract class LabTest<TLab> : IClassFixture<TLab>, IAsyncDisposable
    where TLab : Lab
{
    protected const string Refused = NetworkNamespace.Refused;
    protected const string Silence = NetworkNamespace.Silence;

    // The pods as endpoints.
    protected const string A = "{addresses: [10.244.1.2], nodeName: node-1}";
    protected const string B = "{addresses: [10.244.1.3], nodeName: node-1}";
    protected const string C = "{addresses: [10.244.2.2], nodeName: node-2}";

    protected LabTest(TLab lab)
    {
        Assert.SkipWhen(lab.Obstacle is not null, lab.Obstacle ?? "");
        Lab = lab;
    }

    protected Lab Lab { get; }

    private protected TestApi Api => Lab.Api;

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var errors = string.Join('\n', Lab.Errors.Distinct());
        Lab.Errors.Clear();
        await Lab.RecoverAsync(hasFailed: TestContext.Current.TestState?.Result == TestResult.Failed);
        Assert.True(errors.Length == 0, errors);
    }
}
