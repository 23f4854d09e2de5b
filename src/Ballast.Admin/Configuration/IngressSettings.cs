using System.Net;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>The <c>ingress</c> of a <see cref="ClusterFile"/>.</summary>
public sealed record IngressSettings
{
    /// <summary>The name of its objects, which are in <see cref="Namespace"/>.</summary>
    public const string Name = "ballast-ingress";
    public const string Namespace = "kube-system";
    public const string ClassName = "ballast";

    public string Image { get; init; } = "traefik:v3.7.9";

    /// <summary>Null for any address of the pool.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>Whether it also serves the Ingresses that name no class.</summary>
    public bool IsDefaultClass { get; init; } = true;

    /// <summary>Whether it serves the Gateway API too, whose definitions the user brings.</summary>
    public bool Gateway { get; init; }

    /// <summary>For Traefik. Each replaces Ballast's own of the same name.</summary>
    public IReadOnlyList<string> ExtraArguments { get; init; } = [];

    /// <returns>Null unless it is enabled.</returns>
    internal static IngressSettings? From(ConfigurationField ingress)
    {
        var defaults = new IngressSettings();
        var isEnabled = ingress["enabled"].Flag();
        ingress["image"].Check(image => image.All(c => c is > ' ' and <= '~') ? [] : [$"should be like {defaults.Image}"]);
        foreach (var argument in ingress["extraArgs"].Items())
            argument.Check(text => text.StartsWith("--", StringComparison.Ordinal) ? [] : ["should be like --accesslog=true"]);
        var read = new IngressSettings
        {
            Image = ingress["image"].Text() ?? defaults.Image,
            Address = ingress["address"].HostAddress(),
            IsDefaultClass = ingress["defaultClass"].Flag() ?? defaults.IsDefaultClass,
            Gateway = ingress["gateway"].Flag() ?? defaults.Gateway,
            ExtraArguments = ingress["extraArgs"].Texts() is [_, ..] arguments ? arguments : defaults.ExtraArguments,
        };
        if (isEnabled != true && read != defaults)
            ingress.Warn("has no effect without \"enabled: true\"");
        return isEnabled == true ? read : null;
    }
}
