using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestFramework(typeof(Ballast.Testing.LongTests))]

namespace Ballast.Testing;

/// <summary>
/// Compiled into every test project: leaves out the long tests, which take hours, in whatever runs them. They run if <c>LONG=1</c> is set,
/// or if nothing else was chosen, as when one is clicked in an IDE. Unlike a skip, this starts none of their fixtures.
/// </summary>
internal sealed class LongTests : XunitTestFramework
{
    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly) =>
        new Executor(new XunitTestAssembly(assembly, configFilePath: null));

    private static bool IsLong(IXunitTestCase test) => test.Traits.TryGetValue("Category", out var values) && values.Contains("Long");

    private sealed class Executor(IXunitTestAssembly assembly) : XunitTestFrameworkExecutor(assembly)
    {
        public override ValueTask RunTestCases(
            IReadOnlyCollection<IXunitTestCase> testCases,
            IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions,
            CancellationToken cancellationToken
        )
        {
            var areAskedFor = Environment.GetEnvironmentVariable("LONG") == "1" || testCases.All(IsLong);
            if (!areAskedFor)
                testCases = [.. testCases.Where(test => !IsLong(test))];
            return base.RunTestCases(testCases, executionMessageSink, executionOptions, cancellationToken);
        }
    }
}
