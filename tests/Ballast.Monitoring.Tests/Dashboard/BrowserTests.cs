using Ballast.Admin.Prerequisites;
using Ballast.ComponentBase.Processes;
using Ballast.Testing;
using PuppeteerSharp;

namespace Ballast.Monitoring.Tests.Dashboard;

/// <summary>The page in a real headless Chromium, which is installed if it is missing.</summary>
[Trait("Category", "Long")]
public sealed class BrowserTests : IAsyncLifetime
{
    private const string Brightness = "getComputedStyle(document.body).backgroundColor.match(/\\d+/)[0]";

    private readonly SampleDashboard _dashboard = new();
    private IBrowser _browser = null!;
    private IPage _page = null!;

    public async ValueTask InitializeAsync()
    {
        await new MachinePackages(_ => { }).EnsureAsync(["chromium"], TestContext.Current.CancellationToken);
        _browser = await Puppeteer.LaunchAsync(
            new()
            {
                ExecutablePath = InstalledPrograms.Find("chromium"),
                AcceptInsecureCerts = true,
                Args =
                [
                    "--disable-gpu",
                    "--disable-quic",
                    "--disable-component-update",
                    "--no-proxy-server",
                    "--host-resolver-rules=\"MAP * ~NOTFOUND, EXCLUDE 127.0.0.1\"",
                    .. Environment.IsPrivilegedProcess ? new[] { "--no-sandbox" } : [],
                ],
            }
        );
        _page = await _browser.NewPageAsync();
        _page.DefaultTimeout = 120_000;
        var address = await _dashboard.ServeAsync();
        await Eventually.TrueAsync(() => TryOpenAsync(address), "the page opens", TimeSpan.FromSeconds(120));
        await _page.TypeAsync("#password", SampleDashboard.Password);
        await Task.WhenAll(_page.WaitForNavigationAsync(), _page.Keyboard.PressAsync("Enter"));
        await UntilAsync("document.body.className == 'live'");
    }

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        await _dashboard.DisposeAsync();
    }

    [Fact]
    public async Task A_failure_is_announced_and_the_keyboard_reaches_its_command()
    {
        const string focusIsOnHost = "document.activeElement.parentElement.matches('#planes > li')";
        for (var tabs = 0; tabs < 30 && !await _page.EvaluateExpressionAsync<bool>(focusIsOnHost); tabs++)
            await _page.Keyboard.PressAsync("Tab");
        _dashboard.Lose("cp1");
        await UntilAsync("document.querySelector('[role=status]').textContent.includes('Failure budget 0. cp1: unreachable')");
        Assert.Contains(
            "failed cp1 unreachable",
            $"{await _page.Client.SendAsync("Accessibility.getFullAXTree")}",
            StringComparison.Ordinal
        );

        await _page.Keyboard.PressAsync("Enter");
        await UntilAsync("document.querySelector('dialog[open] code')?.textContent == 'ballast node start cp1 --name production'");
        await _page.Keyboard.PressAsync("Escape");
        await UntilAsync(focusIsOnHost);

        await _dashboard.DisposeAsync();
        await UntilAsync("document.querySelector('[role=alert]').textContent.includes('out of date')");
    }

    [Fact]
    public async Task Hostile_text_stays_text_and_fits_a_phone_in_both_themes()
    {
        await _page.SetViewportAsync(new() { Width = 320, Height = 640 });
        _dashboard.Watches.Events.Add(
            SampleDashboard.Warning("shop", "<img src=x onerror=alert(1)>" + new string('W', 900)),
            DateTimeOffset.UtcNow
        );
        await UntilAsync("events.textContent.includes('<img src=x') && !events.querySelector('img')");
        await UntilAsync("document.documentElement.scrollWidth <= 320");
        await Assert.ThrowsAsync<EvaluationFailedException>(() => _page.EvaluateExpressionAsync("events.innerHTML = '<b>'"));

        await _page.EmulateMediaFeaturesAsync([new() { MediaFeature = MediaFeature.PrefersColorScheme, Value = "dark" }]);
        await UntilAsync($"{Brightness} < 50");
        await _page.ClickAsync("#theme");
        await UntilAsync($"{Brightness} > 200");
    }

    [Fact]
    public async Task Neither_silence_nor_a_backlog_of_old_messages_passes_for_live()
    {
        _dashboard.IsSilent = true;
        await UntilAsync("document.body.className == 'stale'");
        _dashboard.IsSilent = false;
        await UntilAsync("document.body.className == 'live'");

        // As on a link that delivers only two of every three seconds' messages.
        var congested = DateTimeOffset.UtcNow;
        _dashboard.Stamp = () => congested + (DateTimeOffset.UtcNow - congested) / 1.5;
        await UntilAsync("document.body.className == 'stale'");
    }

    /// <summary>Leaves <c>out/tests/dashboard-*.png</c>, because only a person can tell whether it looks right.</summary>
    [Fact]
    public async Task A_failure_fits_a_phone_and_a_desktop_in_both_themes()
    {
        var folder = Directory.CreateDirectory(Path.Combine(RepositoryRoot(), "out/tests")).FullName;
        var (survey, now) = (_dashboard.Survey, DateTimeOffset.UtcNow);
        _dashboard.Survey = survey with
        {
            Leaders = [.. survey.Leaders.Select(lease => lease with { RenewedAt = now })],
            Backends = [survey.Backends[0] with { State = "Down", Connections = 0 }, .. survey.Backends.Skip(1)],
        };
        _dashboard.Now = now;
        _dashboard.Watches.Events.Add(SampleDashboard.Warning("shop", "BackOff"), now);
        _dashboard.Lose("cp1");
        await UntilAsync("document.querySelector('[role=status]').textContent.includes('cp1: unreachable')");
        foreach (var (device, width, height) in new[] { ("phone", 390, 844), ("desktop", 1440, 900) })
        foreach (var theme in new[] { "dark", "light" })
        {
            await _page.SetViewportAsync(new() { Width = width, Height = height });
            await _page.EmulateMediaFeaturesAsync([new() { MediaFeature = MediaFeature.PrefersColorScheme, Value = theme }]);
            await UntilAsync($"document.body.className == 'live' && {Brightness} {(theme == "dark" ? "< 50" : "> 200")}");
            await _page.ScreenshotAsync(Path.Combine(folder, $"dashboard-{device}-{theme}.png"), new() { FullPage = true });
            Assert.InRange(await _page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth"), 0, width);
        }
    }

    private static string RepositoryRoot()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Ballast.slnx")))
            folder = Path.GetDirectoryName(folder)!;
        return folder;
    }

    /// <summary>Chromium drops its requests whenever a network interface appears, as those of other tests do.</summary>
    private async Task<bool> TryOpenAsync(Uri address)
    {
        try
        {
            return (await _page.GoToAsync($"{address}")).Ok;
        }
        catch (NavigationException e) when (e.Message.Contains("ERR_NETWORK_CHANGED", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private Task UntilAsync(string expression) =>
        Eventually.TrueAsync(() => _page.EvaluateExpressionAsync<bool>(expression), expression, TimeSpan.FromSeconds(60));
}
