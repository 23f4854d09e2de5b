using System.CommandLine;
using Ballast.Admin.Hosts;

namespace Ballast.Commands;

/// <summary><c>--runtime</c> of <c>up</c>, <c>init</c> and <c>join</c>.</summary>
internal sealed class RuntimeOption : Option<string?>
{
    public RuntimeOption()
        : base("--runtime")
    {
        Description = "What runs pods; hollow pods only report status. Default: containerd, if this machine can run containers.";
        this.AcceptOnlyFromAmong("containerd", "hollow");
    }

    public PodRuntime? Of(ParseResult result) => result.GetValue(this) is { } name ? Enum.Parse<PodRuntime>(name, ignoreCase: true) : null;
}
