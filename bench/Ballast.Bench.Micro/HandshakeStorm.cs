using System.Diagnostics;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Bench.Micro;

/// <summary>
/// What the handshake queue is worth: a thousand clients connect at once, and one that is connected already keeps asking. The server and
/// that client are processes of their own, so that neither waits in the thread pool of the thousand.
/// </summary>
internal static class HandshakeStorm
{
    private const int Clients = 1000;

    public static Task RunAsync(string[] role) =>
        role switch
        {
            ["server", var queue] => ServeAsync(bool.Parse(queue)),
            ["client", var url, var certificate] => KeepAskingAsync(new(url), certificate),
            _ => CompareAsync(),
        };

    private static async Task CompareAsync()
    {
        foreach (var hasQueue in (bool[])[true, false, true, false])
        {
            using var server = Start("server", $"{hasQueue}");
            var (url, certificate) = (
                new Uri((await server.StandardOutput.ReadLineAsync())!),
                (await server.StandardOutput.ReadLineAsync())!
            );
            await ConnectAsync(url, certificate, 50);
            using var client = Start("client", $"{url}", certificate);
            await client.StandardOutput.ReadLineAsync();
            var started = Stopwatch.GetTimestamp();
            await ConnectAsync(url, certificate, Clients);
            var took = Stopwatch.GetElapsedTime(started);
            client.StandardInput.Close();
            var slowest = await client.StandardOutput.ReadLineAsync();
            server.StandardInput.Close();
            await server.WaitForExitAsync();
            Console.WriteLine(
                $"queue {(hasQueue ? "on" : "off")}: all connected in {took.TotalSeconds:0.0} s; slowest request meanwhile {slowest} ms"
            );
        }
    }

    private static async Task ServeAsync(bool hasQueue)
    {
        using var certificate = SelfSignedCertificate.Create("server", IPAddress.Loopback, TimeProvider.System);
        using var queue = new HandshakeLimiter(HandshakeLimiter.DefaultPermitLimit, TimeProvider.System);
        var serving = new SecureServing(IPAddress.Loopback, 0, () => certificate)
        {
            RequestClientCertificate = true,
            Handshakes = hasQueue ? queue : null,
        };
        await using var server = serving.Build(NullLoggerFactory.Instance, http => http.Response.WriteAsync("ok"));
        await server.StartAsync();
        Console.WriteLine($"{server.Urls.Single()}\n{Convert.ToBase64String(certificate.RawData)}");
        await Task.Run(Console.ReadLine);
    }

    private static async Task KeepAskingAsync(Uri url, string certificate)
    {
        using var client = Client(certificate);
        await client.GetStringAsync(url);
        Console.WriteLine("connected");
        var slowest = TimeSpan.Zero;
        for (var end = Task.Run(Console.ReadLine); !end.IsCompleted; await Task.Delay(10))
        {
            var asked = Stopwatch.GetTimestamp();
            await client.GetStringAsync(url);
            slowest = new(Math.Max(slowest.Ticks, Stopwatch.GetElapsedTime(asked).Ticks));
        }
        Console.WriteLine($"{slowest.TotalMilliseconds:0}");
    }

    private static Task ConnectAsync(Uri url, string certificate, int count) =>
        Task.WhenAll(
            Enumerable
                .Range(0, count)
                .Select(async _ =>
                {
                    using var client = Client(certificate);
                    await client.GetStringAsync(url);
                })
        );

    private static HttpClient Client(string certificate)
    {
        var trust = ServerTrust.Of([X509CertificateLoader.LoadCertificate(Convert.FromBase64String(certificate))]);
        var client = new HttpTransport { Trust = trust }.CreateClient(TimeSpan.FromMinutes(1));
        client.DefaultRequestVersion = HttpVersion.Version20;
        return client;
    }

    private static Process Start(params string[] role) =>
        Process.Start(
            new ProcessStartInfo(Environment.ProcessPath!, ["handshakes", .. role])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
}
