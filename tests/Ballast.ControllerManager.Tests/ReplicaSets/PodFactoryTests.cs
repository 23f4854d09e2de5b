using Ballast.ApiMachinery.Validation;
using Ballast.ControllerManager.Pods;

namespace Ballast.ControllerManager.Tests.ReplicaSets;

public sealed class PodFactoryTests
{
    [Theory]
    [InlineData(252)]
    [InlineData(253)]
    public void The_longest_names_give_valid_prefixes(int length)
    {
        var set = Make.ReplicaSet(new string('a', length), 1);

        Assert.Empty(NameRules.DnsSubdomain(PodFactory.FromTemplate(set.Spec.Template, set).Metadata.GenerateName, isPrefix: true));
    }
}
