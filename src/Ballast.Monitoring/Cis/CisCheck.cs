using System.Globalization;
using System.Net;

namespace Ballast.Monitoring.Cis;

/// <summary>A check of the benchmark, and the kinds of which all are made.</summary>
/// <param name="Component">It applies to the hosts that have this.</param>
internal sealed record CisCheck(string Id, string Component, string Title, CisCheck.Test Run)
{
    public delegate (bool IsMet, string Evidence) Test(CisHost host, string component);

    /// <summary>Gives the reason if the host misses the check on purpose; else null.</summary>
    public Func<RunningComponent, string?>? Exception { get; init; }

    public CisResult On(CisHost host, string name)
    {
        try
        {
            var (isMet, evidence) = Run(host, Component);
            var reason = isMet ? null : Exception?.Invoke(host[Component]);
            var status =
                isMet ? CisStatus.Pass
                : reason is null ? CisStatus.Fail
                : CisStatus.Exception;
            return new(name, Id, Title, status, evidence) { Reason = reason ?? "" };
        }
        catch (Exception missing) when (missing is IOException or UnauthorizedAccessException)
        {
            return new(name, Id, Title, CisStatus.Unknown, missing.Message);
        }
    }

    public static Test Mode(Func<CisHost, string, IEnumerable<string>> files, string most = "600") =>
        Files(files, withContent: false, file => file.Mode, mode => (Convert.ToInt32(mode, 8) & ~Convert.ToInt32(most, 8)) == 0);

    public static Test Owner(Func<CisHost, string, IEnumerable<string>> files, string owner = "root:root", bool withContent = false) =>
        Files(files, withContent, file => file.Owner, found => found == owner);

    /// <param name="names">Each of them must be accepted.</param>
    public static Test Flags(Func<string?, bool> accepts, params string[] names) =>
        (host, component) =>
        {
            var values = names
                .Select(name => (Name: name, Value: component == "etcd" ? host[component].EtcdFlag(name) : host[component].Flag(name)))
                .ToList();
            return (values.TrueForAll(flag => accepts(flag.Value)), string.Join(", ", values.Select(flag => Shown(flag.Name, flag.Value))));
        };

    public static Test List(string name, Func<string[], bool> accepts) =>
        (host, component) => (accepts(host[component].List(name)), Shown(name, string.Join(',', host[component].List(name))));

    /// <summary>A flag wins over the field of the configuration file.</summary>
    public static Test Setting(string name, string field, Func<string?, bool> accepts) =>
        (host, component) =>
            host[component].Flag(name) is { } flag ? (accepts(flag), Shown(name, flag))
            : host[component].Field(field) is { } value ? (accepts(value), $"{field}: {value}")
            : (accepts(null), $"{field} has its default");

    public static Test Authorizers(Func<string[], bool> accepts) =>
        (host, component) => (accepts(host[component].Authorizers()), $"authorizers: {string.Join(',', host[component].Authorizers())}");

    public static bool IsSet(string? value) => value is not null;

    public static bool IsTrue(string? value) => value?.ToLowerInvariant() is "true" or "t" or "1";

    public static bool IsFalse(string? value) => value?.ToLowerInvariant() is "false" or "f" or "0";

    public static bool IsLoopback(string? value) => IPEndPoint.TryParse(value ?? "", out var at) && IPAddress.IsLoopback(at.Address);

    public static Func<string?, bool> Not(Func<string?, bool> accepts) => value => !accepts(value);

    public static Func<string?, bool> AtLeast(int least) =>
        value => int.TryParse(value, CultureInfo.InvariantCulture, out var number) && number >= least;

    private static string Shown(string name, string? value) => value is null or "" ? $"no --{name}" : $"--{name}={value}";

    private static Test Files(
        Func<CisHost, string, IEnumerable<string>> paths,
        bool withContent,
        Func<FileAccessRights, string> shown,
        Func<string, bool> accepts
    ) =>
        (host, component) =>
        {
            var files = paths(host, component).SelectMany(path => host.Stat(path, withContent)).ToList();
            var wrong = files.FindAll(file => !accepts(shown(file)));
            var named = wrong is [] ? files : wrong;
            return (
                wrong is [],
                named is [var first, ..]
                    ? $"{shown(first)} {first.Path}{(named.Count > 1 ? $" and {named.Count - 1} more" : "")}"
                    : "there is no such file"
            );
        };
}
