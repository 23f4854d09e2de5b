using System.Security.Cryptography;
using System.Text;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Tomlyn;
using Tomlyn.Model;
using Tomlyn.Parsing;
using Tomlyn.Serialization;

namespace Ballast.Kubelet.Containerd;

/// <summary>
/// containerd's <c>config.toml</c>: Ballast's settings with the user's drop-ins on top. They are merged here, key by key, because an import
/// of containerd 1.x replaces a plugin's whole section.
/// </summary>
/// <param name="path">Where it is written.</param>
/// <param name="dropIns">The folder of the drop-ins.</param>
/// <param name="logger">Is told of settings that have no effect.</param>
internal sealed class MergedConfiguration(string path, string dropIns, ILogger logger)
{
    private const string Cri = "io.containerd.grpc.v1.cri";
    private const string Checksum = "# sha256:";

    /// <summary>The kubelet and <c>ballast reset</c> rely on these, and an import would undo the merge.</summary>
    private static readonly string[][] Reserved =
    [
        ["root"],
        ["state"],
        ["imports"],
        ["grpc", "address"],
        ["ttrpc", "address"],
    ];

    // Where version 2 of the format has what version 3 has moved to the image service.
    private static readonly string[] ImageKeysOfCri =
    [
        "registry",
        "image_decryption",
        "max_concurrent_downloads",
        "image_pull_progress_timeout",
        "image_pull_with_sync_fs",
        "stats_collect_period",
    ];

    private static readonly string[] ImageKeysOfContainerd = ["snapshotter", "disable_snapshot_annotations", "discard_unpacked_layers"];

    /// <param name="defaults">In version 2 of the format, which containerd 1.6 to 2.x all read.</param>
    /// <exception cref="UsageException">A drop-in is not TOML.</exception>
    public void Write(string defaults)
    {
        var ours = Parse(defaults, path);
        var theirs = ReadDropIns();
        YieldToAlternatives(Table(ours, "plugins", Cri), Table(theirs, "plugins", Cri));
        var runc = Table(ours, "plugins", Cri, "containerd", "runtimes", "runc", "options");
        var state = runc["Root"];
        var isSystemd = runc["SystemdCgroup"];
        Merge(ours, theirs);
        foreach (var (handler, options) in RuncOptions(ours))
        {
            if (options.TryGetValue("SystemdCgroup", out var set) && !set.Equals(isSystemd))
                logger.LogWarning("Ignoring SystemdCgroup of a drop-in: the kubelet's cgroup driver decides {Handler}", handler);
            options["SystemdCgroup"] = isSystemd;
            if (!options.TryGetValue("Root", out var root) || root is "")
                options["Root"] = state;
        }
        KeepEdits(defaults);
        var text = $"# Written at every start. Your settings belong into {dropIns}/NAME.toml.\n" + Text(ours);
        AtomicFile.Write(path, Signed(text), AtomicFile.Secret);
    }

    private static string Signed(string text) =>
        $"{Checksum}{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}\n{text}";

    private static string Text(TomlTable table) => TomlSerializer.Serialize(table, TomlContext.Default);

    private static TomlTable Parse(string text, string file)
    {
        try
        {
            return TomlSerializer.Deserialize<TomlTable>(text, TomlContext.Default) ?? [];
        }
        catch (TomlException e)
        {
            // The generated serializer keeps no positions.
            var first = SyntaxParser.Parse(text, file).Diagnostics.FirstOrDefault();
            throw new UsageException($"{file}:{first?.Span.Start.Line + 1}: this is not TOML: {first?.Message ?? e.Message}");
        }
    }

    /// <summary>The table at this path, which is created if need be.</summary>
    private static TomlTable Table(TomlTable table, params string[] keys) =>
        keys.Aggregate(table, (parent, key) =>
            (parent.TryGetValue(key, out var child) ? child : parent[key] = new TomlTable()) as TomlTable
            ?? throw new UsageException($"a drop-in of containerd sets {key} to a value, but it must be a table")
        );

    private static object? Find(TomlTable table, params string[] keys) =>
        keys.Aggregate((object?)table, (parent, key) => parent is TomlTable found && found.TryGetValue(key, out var child) ? child : null);

    /// <summary>Takes the value at this path out of the table.</summary>
    private static object? Take(TomlTable table, params string[] keys)
    {
        var value = Find(table, keys);
        (Find(table, keys[..^1]) as TomlTable)?.Remove(keys[^1]);
        return value;
    }

    private static void Merge(TomlTable into, TomlTable from)
    {
        foreach (var (key, value) in from)
            Merge(into, key, value);
    }

    private static void Merge(TomlTable into, string key, object? value)
    {
        switch (Find(into, key), value)
        {
            case (_, null):
                break;
            case (TomlTable known, TomlTable further):
                Merge(known, further);
                break;
            case (TomlArray known, TomlArray further) when key == "disabled_plugins":
                further.Except(known).ToList().ForEach(known.Add);
                break;
            default:
                into[key] = value;
                break;
        }
    }

    /// <summary>Takes back those of our settings that exclude one of theirs.</summary>
    private static void YieldToAlternatives(TomlTable ours, TomlTable theirs)
    {
        if (Find(theirs, "cni", "bin_dirs") is not null)
            Take(ours, "cni", "bin_dir");
        var hasOwnTrust = (Find(theirs, "registry", "configs") as TomlTable)?.Values.OfType<TomlTable>().Any(c => c.ContainsKey("tls"));
        if (hasOwnTrust == true || Find(theirs, "registry", "mirrors") is TomlTable { Count: > 0 })
            Take(ours, "registry", "config_path");
    }

    private static IEnumerable<(string Handler, TomlTable Options)> RuncOptions(TomlTable config) =>
        from runtime in Table(config, "plugins", Cri, "containerd", "runtimes")
        where runtime.Value is TomlTable table && Find(table, "runtime_type") is "io.containerd.runc.v2"
        select (runtime.Key, Table((TomlTable)runtime.Value, "options"));

    /// <summary>Gives the settings of containerd 2.x their former names. Those that have none stay as they are.</summary>
    private static void ToVersion2(TomlTable dropIn)
    {
        Take(dropIn, "version");
        var cri = Table(dropIn, "plugins", Cri);
        Merge(Table(dropIn, "plugins"), Cri, Take(dropIn, "plugins", "io.containerd.cri.v1.runtime"));
        if (Find(dropIn, "plugins", "io.containerd.cri.v1.images") is not TomlTable images)
            return;
        foreach (var key in ImageKeysOfCri)
            Merge(cri, key, Take(images, key));
        foreach (var key in ImageKeysOfContainerd)
            Merge(Table(cri, "containerd"), key, Take(images, key));
        Merge(cri, "sandbox_image", Take(images, "pinned_images", "sandbox"));
    }

    /// <summary>All drop-ins as one; the last by name wins.</summary>
    private TomlTable ReadDropIns()
    {
        var all = new TomlTable();
        foreach (var file in (Directory.Exists(dropIns) ? Directory.GetFiles(dropIns) : []).Order(StringComparer.Ordinal))
        {
            if (Path.GetExtension(file) != ".toml")
            {
                logger.LogWarning("Ignoring a drop-in whose name does not end in .toml {File}", file);
                continue;
            }
            var dropIn = Parse(File.ReadAllText(file), file);
            foreach (var key in Reserved.Where(key => Take(dropIn, key) is not null))
                logger.LogWarning("Ignoring a setting that a drop-in cannot change {File} {Key}", file, string.Join('.', key));
            ToVersion2(dropIn);
            Merge(all, dropIn);
            logger.LogInformation("Using drop-in {File}", file);
        }
        return all;
    }

    private void KeepEdits(string defaults)
    {
        if (!File.Exists(path) || !IsEdited(File.ReadAllText(path), defaults))
            return;
        var kept = Enumerable.Range(1, int.MaxValue).Select(number => $"{path}.edited-{number}").First(name => !File.Exists(name));
        File.Move(path, kept);
        logger.LogWarning("Edits of config.toml have no effect: put them into a drop-in {KeptAs} {DropIns}", kept, dropIns);
    }

    private bool IsEdited(string text, string defaults)
    {
        if (text.StartsWith(Checksum, StringComparison.Ordinal))
            return text != Signed(text[(text.IndexOf('\n') + 1)..]);
        // Earlier builds wrote no checksum, and nothing that is not among today's defaults.
        if (!TomlSerializer.TryDeserialize<TomlTable>(text, TomlContext.Default, out var found) || found is null)
            return true;
        var merged = Parse(defaults, path);
        Merge(merged, found);
        return Text(merged) != Text(Parse(defaults, path));
    }
}

[TomlSerializable(typeof(TomlTable))]
internal sealed partial class TomlContext : TomlSerializerContext;
