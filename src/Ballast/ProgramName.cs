using Ballast.ComponentBase.Linux;

namespace Ballast;

/// <summary>What the program is called by those who start it. The build adds <see cref="Links"/>.</summary>
internal static partial class ProgramName
{
    /// <summary>What to type to start this program again, for hints.</summary>
    public static string Typed => Environment.GetEnvironmentVariable("BALLAST_COMMAND") ?? Libc.ProgramInvocationName;

    public static bool IsComponent(string name) => Links.Split(' ').Contains(name);

    /// <summary>Through a link named after a component, the program is that component.</summary>
    public static string[] WithComponent(string[] args) =>
        Path.GetFileName(Libc.ProgramInvocationName) is var name && IsComponent(name) && args.FirstOrDefault() != name
            ? args is ["--version"]
                ? args
                : [name, .. args]
            : args;
}
