using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;

namespace Ballast.Apply.Machines;

/// <summary>
/// Brings this build to one machine, in two steps. An upload lies in a hidden folder, from which it checks the host. Only when every host
/// has passed is it moved to where packages put it.
/// </summary>
internal sealed class Installation(Machine machine)
{
    public const string Folder = InstalledBuilds.Folder;

    private static string Probe => EmbeddedScript.Read(typeof(Installation), "probe-installation.sh");

    /// <summary>Also clears away what killed runs have left.</summary>
    private static string Unpack => EmbeddedScript.Read(typeof(Installation), "unpack-program.sh");

    /// <summary>A program may be executable, and still be denied.</summary>
    private static string TryProgram =>
        EmbeddedScript.Read(typeof(Installation), "try-program.sh", new() { ["advice"] = Fapolicyd.Advice });

    private static string Commit => EmbeddedScript.Read(typeof(Installation), "commit-program.sh");

    private readonly string _upload = $"{Folder}/.upload-{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
    private bool _hasUpload;
    private string _architecture = "";

    private string UploadOf(ProgramPackage package) => $"{_upload}/{package.Version}/ballast";

    /// <summary>Makes the program usable on the machine.</summary>
    /// <param name="uploading">Is told if that will take a while.</param>
    /// <returns>Whether it is installed already, as the machine's <c>ballast</c>.</returns>
    /// <exception cref="ClusterException">The machine cannot run it.</exception>
    public async Task<bool> PrepareAsync(ProgramPackage package, Func<Func<Task>, Task> uploading, CancellationToken cancel)
    {
        var found = (await machine.ShellAsync(Probe, [package.Home], cancel)).Split('\n');
        _architecture = ProgramPackage.ArchitectureOf(found[0]);
        machine.Ballast.OwnBuild = $"{package.Home}/ballast";
        if (found[1] == "absent" && _hasUpload)
            machine.Ballast.OwnBuild = UploadOf(package);
        else if (found[1] == "absent")
            await uploading(() => UploadAsync(package, cancel));
        return found[1] == "default";
    }

    public async Task CommitAsync(ProgramPackage package, CancellationToken cancel)
    {
        await machine.ShellAsync(Commit, [_upload, package.Home], cancel);
        machine.Ballast.OwnBuild = $"{package.Home}/ballast";
        _hasUpload = false;
    }

    /// <summary>Installs missing programs: from a folder on this machine, and otherwise from the host's repositories.</summary>
    public async Task AddPackagesAsync(IReadOnlyList<string> packages, string? archives, CancellationToken cancel)
    {
        if (archives is null)
        {
            await machine.RunBallastAsync(["install-packages", .. packages], cancel);
            return;
        }
        _hasUpload = true;
        await machine.ShellAsync("""install -d -m 755 "$1" """, [_upload], cancel);
        foreach (var file in Directory.EnumerateFiles(archives).Where(file => !IsForOtherProcessor(Path.GetFileName(file))))
        {
            await using var content = File.OpenRead(file);
            await machine.WriteFileAsync($"{_upload}/{Path.GetFileName(file)}", content, AtomicFile.Public, cancel);
        }
        await machine.RunBallastAsync(["install-packages", "--archives", _upload, .. packages], cancel);
        await DiscardAsync(cancel);
    }

    /// <summary>Leaves a machine on which nothing was installed as it was found.</summary>
    public async Task DiscardAsync(CancellationToken cancel)
    {
        if (_hasUpload)
            await machine.ShellAsync("""rm -rf "$1"; rmdir --ignore-fail-on-non-empty "$2" """, [_upload, Folder], cancel);
        _hasUpload = false;
    }

    private bool IsForOtherProcessor(string file) =>
        Array.Exists(_architecture == "amd64" ? ["arm64", "aarch64"] : ["amd64", "x86_64"], (string word) =>
            file.Contains(word, StringComparison.Ordinal)
        );

    private async Task UploadAsync(ProgramPackage package, CancellationToken cancel)
    {
        await using var content = await package.OpenAsync(_architecture);
        _hasUpload = true;
        await machine.WriteFileAsync($"{_upload}/program.tar.gz", content, AtomicFile.Secret, cancel);
        await machine.ShellAsync(Unpack, [_upload], cancel);
        await machine.ShellAsync(TryProgram, [UploadOf(package)], cancel);
        machine.Ballast.OwnBuild = UploadOf(package);
    }
}
