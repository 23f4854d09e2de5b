using System.Runtime.InteropServices;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Microsoft.Win32.SafeHandles;

namespace Ballast.Kubelet.Fencing;

/// <summary>The kernel's: the first <c>/dev/watchdogN</c> that is free and fits, or else softdog's. Opening one starts it.</summary>
internal sealed class DeviceWatchdog : IWatchdog
{
    private const string Devices = "/sys/class/watchdog";
    private const nuint WDIOC_GETSUPPORT = 0x80285700;
    private const int WDIOF_MAGICCLOSE = 0x100;
    private const nuint WDIOC_SETTIMEOUT = 0xC0045706;

    private SafeFileHandle? _open;

    public string Folder => "/run/ballast/fencing";

    /// <summary>Has the device's path, so that the next kubelet does not try them while one is running.</summary>
    private string Chosen => Path.Combine(Folder, "device");

    public async Task PrepareAsync(CancellationToken cancel)
    {
        if (File.Exists(Chosen))
            return;
        var device = Find();
        if (device is null && (await new ProcessSpec("modprobe", "softdog").RunAsync(cancel)).Failure is { } failure)
            throw new IOException($"no watchdog is free, and softdog cannot be loaded: {failure}");
        device ??= Find() ?? throw new IOException("no watchdog is free that can be set in seconds and stopped again");
        Directory.CreateDirectory(Folder);
        await File.WriteAllTextAsync(Chosen, device, CancellationToken.None);
    }

    public void Set(TimeSpan timeout)
    {
        if (Timeout(_open ??= Open(File.ReadAllText(Chosen)), (int)timeout.TotalSeconds) is null)
            throw new IOException($"the watchdog refuses a timeout of {timeout.TotalSeconds} s: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    public void Stop()
    {
        Close(_open ?? Open(File.ReadAllText(Chosen)));
        _open = null;
    }

    public void Dispose() => _open?.Dispose();

    /// <summary>Only one that sysfs says can be stopped: merely trying any other would reset the machine.</summary>
    private static string? Find() =>
        (Directory.Exists(Devices) ? Directory.GetDirectories(Devices) : [])
            .Order(StringComparer.Ordinal)
            .Where(folder => Says(folder, "nowayout", "0") && !Says(folder, "state", "active"))
            .Select(folder => $"/dev/{Path.GetFileName(folder)}")
            .FirstOrDefault(Fits);

    private static bool Says(string folder, string attribute, string value) =>
        Path.Combine(folder, attribute) is var file && File.Exists(file) && File.ReadAllText(file).Trim() == value;

    /// <summary>It may refuse the shortest timeouts, which leaves the earlier one running. It may not round any up.</summary>
    private static bool Fits(string device)
    {
        try
        {
            var handle = Open(device);
            var fits =
                HasMagicClose(handle)
                && Enumerable.Range(1, 9).Reverse().All(seconds => Timeout(handle, seconds) is { } set ? set == seconds : seconds < 4);
            Close(handle);
            return fits;
        }
        catch (IOException)
        {
            return false; // systemd or another daemon has it.
        }
    }

    /// <summary>Without it the kernel stops the timer whenever the file is closed, also when the kubelet is killed.</summary>
    private static bool HasMagicClose(SafeFileHandle device)
    {
        Span<int> info = stackalloc int[10]; // struct watchdog_info, which begins with the options
        return Libc.Control(device, WDIOC_GETSUPPORT, ref info[0]) == 0 && (info[0] & WDIOF_MAGICCLOSE) != 0;
    }

    private static SafeFileHandle Open(string device)
    {
        const int O_CLOEXEC = 0x80000;
        return Libc.Open(device, Libc.O_WRONLY | O_CLOEXEC) is >= 0 and var descriptor
            ? new(descriptor, ownsHandle: true)
            : throw new IOException($"cannot open {device}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Also starts it over. Returns what the driver made of it; null if it refused.</summary>
    private static int? Timeout(SafeFileHandle device, int seconds) =>
        Libc.Control(device, WDIOC_SETTIMEOUT, ref seconds) == 0 ? seconds : null;

    /// <summary>The kernel's "magic close": without the V it goes on running.</summary>
    private static void Close(SafeFileHandle device)
    {
        if (Libc.Write((int)device.DangerousGetHandle(), "V"u8, 1) != 1)
            throw new IOException($"cannot stop the watchdog: {Marshal.GetLastPInvokeErrorMessage()}");
        device.Dispose();
    }
}
