using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Serving;
using Ballast.Kubelet.Probes;
using Ballast.Kubelet.Runtimes;
using Ballast.Testing;
using k8s.Models;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using NSubstitute;

namespace Ballast.Kubelet.Tests.Probes;

public sealed class ProbeRunnerTests : IDisposable
{
    private readonly ProbeRunner _runner = new();
    private readonly IRuntime _runtime = Substitute.For<IRuntime>();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _runner.Dispose();

    private ProbeTarget Target(int port = 0) =>
        new(
            _runtime,
            "id",
            new V1Container { Name = "app", Ports = [new V1ContainerPort { Name = "web", ContainerPort = port }] },
            "127.0.0.1"
        );

    internal static async Task<(WebApplication App, int Port)> ServeAsync(
        RequestDelegate handler,
        bool tls = false,
        HttpProtocols protocols = HttpProtocols.Http1
    )
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, listen =>
                {
                    listen.Protocols = protocols;
                    if (tls)
                        listen.UseHttps(SelfSignedCertificate.Create("probed", IPAddress.Parse("192.0.2.1"), TimeProvider.System));
                }));
        var app = builder.Build();
        app.Run(handler);
        await app.StartAsync(Cancel);
        var address = app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single();
        return (app, new Uri(address).Port);
    }

    [Theory]
    [InlineData("nginx", 3)]
    [InlineData("ballast/kube-scheduler:v1", 1)]
    public async Task Only_our_own_components_are_probed_over_one_connection_and_their_end_is_seen(string image, int connections)
    {
        var seen = new System.Collections.Concurrent.ConcurrentBag<string>();
        var (app, port) = await ServeAsync(http =>
        {
            seen.Add(http.Connection.Id);
            return http.Response.WriteAsync("ok", http.RequestAborted);
        });
        var (probe, target) = (
            new V1Probe
            {
                HttpGet = new() { Port = port },
                TimeoutSeconds = 60,
            },
            Target()
        );
        target.Container.Image = image;
        await using (app)
        {
            for (var i = 0; i < 3; i++)
                Assert.Null(await _runner.RunAsync(probe, target, Cancel));
            await app.StopAsync(Cancel);
        }
        Assert.Equal(connections, seen.Distinct().Count());
        Assert.NotNull(await _runner.RunAsync(probe, target, Cancel));
    }

    [Fact]
    public async Task A_wrong_header_is_a_failure_and_an_answer_that_breaks_off_an_error()
    {
        var (app, port) = await ServeAsync(http =>
        {
            http.Response.ContentLength = 100;
            return http.Response.WriteAsync("cut short", http.RequestAborted);
        });
        await using var server = app;
        await Assert.ThrowsAnyAsync<IOException>(() => _runner.RunAsync(Get(port), Target(), Cancel));
        var action = new V1HTTPGetAction { Port = port, HttpHeaders = [new() { Name = "Host", Value = "not a host" }] };
        Assert.NotNull(await _runner.RunAsync(new() { HttpGet = action, TimeoutSeconds = 60 }, Target(), Cancel));
    }

    [Theory]
    [InlineData("/broken", "HTTP probe failed with statuscode: 500")]
    [InlineData("http://elsewhere.invalid/broken", null)]
    [InlineData("/", "stopped after 10 redirects")]
    public async Task Redirects_are_followed_on_the_same_host_with_the_pods_headers(string location, string? failure)
    {
        var (app, port) = await ServeAsync(http =>
        {
            var hasHeaders = http.Request.Headers is { Accept.Count: 0 } headers && headers.UserAgent == "mine";
            if (http.Request.Path == "/")
                http.Response.Redirect(location);
            else
                http.Response.StatusCode = hasHeaders ? 500 : 418;
            return Task.CompletedTask;
        });
        await using var server = app;
        var action = new V1HTTPGetAction
        {
            Port = port,
            HttpHeaders = [new() { Name = "user-agent", Value = "mine" }, new() { Name = "Accept", Value = "" }],
        };

        var result = await _runner.RunAsync(new() { HttpGet = action, TimeoutSeconds = 60 }, Target(), Cancel);

        Assert.Equal(failure, result?.Split("\": ")[^1]);
    }

    [Fact]
    public async Task A_grpc_probe_follows_no_redirect()
    {
        var calls = 0;
        var (app, port) = await ServeAsync(RedirectAsync, protocols: HttpProtocols.Http2);
        await using var server = app;
        Assert.NotNull(
            await _runner.RunAsync(
                new()
                {
                    Grpc = new() { Port = port },
                    TimeoutSeconds = 60,
                },
                Target(),
                Cancel
            )
        );
        Assert.Equal(1, calls);

        async Task RedirectAsync(HttpContext http)
        {
            Interlocked.Increment(ref calls);
            await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
            http.Response.Redirect("/other.Service/Method", permanent: false, preserveMethod: true);
        }
    }

    [Theory]
    [InlineData(200, null)]
    [InlineData(302, null)]
    [InlineData(404, "HTTP probe failed with statuscode: 404")]
    [InlineData(500, "HTTP probe failed with statuscode: 500")]
    public async Task Http_by_status(int status, string? expected)
    {
        var (app, port) = await ServeAsync(http =>
        {
            http.Response.StatusCode = http.Request.Path == "/live" && http.Request.Headers["X-Probe"] == "yes" ? status : 418;
            return Task.CompletedTask;
        });
        await using (app)
        {
            var probe = new V1Probe
            {
                HttpGet = new V1HTTPGetAction
                {
                    Port = "web",
                    Path = "/live",
                    HttpHeaders = [new V1HTTPHeader { Name = "X-Probe", Value = "yes" }],
                },
                TimeoutSeconds = 10,
            };
            Assert.Equal(expected, await _runner.RunAsync(probe, Target(port), Cancel));
        }
    }

    [Fact]
    public async Task Https_with_whatever_certificate()
    {
        var (app, port) = await ServeAsync(_ => Task.CompletedTask, tls: true);
        await using (app)
            Assert.Null(
                await _runner.RunAsync(
                    new V1Probe
                    {
                        HttpGet = new V1HTTPGetAction { Port = port, Scheme = "HTTPS" },
                        TimeoutSeconds = 10,
                    },
                    Target(),
                    Cancel
                )
            );
    }

    [Fact]
    public async Task A_server_that_does_not_answer_in_time()
    {
        var (app, port) = await ServeAsync(http => Task.Delay(Timeout.Infinite, http.RequestAborted));
        await using (app)
        {
            var failure = await _runner.RunAsync(
                new V1Probe
                {
                    HttpGet = new V1HTTPGetAction { Port = port, Path = "/x" },
                    TimeoutSeconds = 1,
                },
                Target(),
                Cancel
            );
            Assert.Equal(
                $"Get \"http://127.0.0.1:{port}/x\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)",
                failure
            );
        }
    }

    [Fact]
    public async Task Tcp_by_connection()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        var probe = new V1Probe
        {
            TcpSocket = new V1TCPSocketAction { Port = port },
            TimeoutSeconds = 10,
        };
        Assert.Null(await _runner.RunAsync(probe, Target(), Cancel));
        listener.StopListening();
        var refused = $"dial tcp 127.0.0.1:{port}: connect: connection refused";
        Assert.Equal(refused, await _runner.RunAsync(probe, Target(), Cancel));
        Assert.Equal($"Get \"http://127.0.0.1:{port}/\": {refused}", await _runner.RunAsync(Get(port), Target(), Cancel));
        Assert.Equal(
            $"timeout: failed to connect service \"127.0.0.1:{port}\" within 10s: context deadline exceeded",
            await _runner.RunAsync(
                probe with
                {
                    TcpSocket = null,
                    Grpc = new() { Port = port },
                },
                Target(),
                Cancel
            )
        );
    }

    [Fact]
    public async Task A_request_has_every_header_and_asks_to_close()
    {
        var seen = "";
        var (app, port) = await ServeAsync(http =>
        {
            seen = $"{http.Request.ContentType} {http.Request.Headers.Connection}";
            return Task.CompletedTask;
        });
        await using var server = app;
        var probe = Get(port);
        probe.HttpGet.HttpHeaders = [new() { Name = "Content-Type", Value = "application/json" }];
        await _runner.RunAsync(probe, Target(), Cancel);
        Assert.Equal("application/json close", seen);
    }

    [Fact]
    public async Task Https_speaks_HTTP_2_too()
    {
        var (app, port) = await ServeAsync(_ => Task.CompletedTask, tls: true, HttpProtocols.Http2);
        await using var server = app;
        Assert.Null(await _runner.RunAsync(Get(port, "HTTPS"), Target(), Cancel));
    }

    [Theory]
    [InlineData("HTTP", 0)]
    [InlineData("HTTPS", 1)]
    public async Task A_hook_needs_only_an_answer_and_sends_no_credentials_in_place_of_TLS(string scheme, int warnings)
    {
        var (seen, warned) = ("", 0);
        var (app, port) = await ServeAsync(http =>
        {
            (seen, http.Response.StatusCode) = ($"{http.Request.Headers.UserAgent} {http.Request.Headers.Authorization}", 500);
            return Task.CompletedTask;
        });
        await using var server = app;
        var hook = Get(port, scheme).HttpGet with { HttpHeaders = [new() { Name = "authorization", Value = "mine" }] };

        Assert.Null(await _runner.CallAsync(hook, Target() with { Warn = _ => warned++ }, Cancel));

        Assert.Equal((warnings == 0 ? "kube-lifecycle/1.36 mine" : "kube-lifecycle/1.36 ", warnings), (seen, warned));
    }

    private static V1Probe Get(int port, string scheme = "HTTP") =>
        new()
        {
            HttpGet = new()
            {
                Port = port,
                Path = "/",
                Scheme = scheme,
            },
            TimeoutSeconds = 60,
        };

    [Theory]
    [InlineData(1, null)]
    [InlineData(2, "service unhealthy (responded with \"NOT_SERVING\")")]
    public async Task Grpc_by_health_service(byte status, string? expected)
    {
        byte[] asked = [];
        var (app, port) = await ServeAsync(
            async http =>
            {
                using var body = new MemoryStream();
                await http.Request.Body.CopyToAsync(body);
                asked = body.ToArray();
                http.Response.ContentType = "application/grpc";
                http.Response.AppendTrailer("grpc-status", "0");
                await http.Response.Body.WriteAsync(new byte[] { 0, 0, 0, 0, 2, 8, status });
            },
            protocols: HttpProtocols.Http2
        );
        await using (app)
        {
            Assert.Equal(
                expected,
                await _runner.RunAsync(
                    new V1Probe
                    {
                        Grpc = new V1GRPCAction { Port = port, Service = "db" },
                        TimeoutSeconds = 10,
                    },
                    Target(),
                    Cancel
                )
            );
            Assert.Equal([0, 0, 0, 0, 4, 10, 2, (byte)'d', (byte)'b'], asked);
        }
    }

    [Fact]
    public async Task Exec_by_exit_code()
    {
        _runtime
            .ExecAsync("id", Arg.Any<IReadOnlyList<string>>(), TimeSpan.FromSeconds(1), Arg.Any<CancellationToken>())
            .Returns(new ExecResult(0, ""), new ExecResult(1, "not yet\n"));
        var probe = new V1Probe { Exec = new V1ExecAction { Command = ["check"] } };
        Assert.Null(await _runner.RunAsync(probe, Target(), Cancel));
        Assert.Equal("not yet\n", await _runner.RunAsync(probe, Target(), Cancel));
    }

    [Fact]
    public void Thresholds_count_results_in_a_row()
    {
        var counter = new ProbeCounter(ProbeKind.Readiness, successThreshold: 2, failureThreshold: 3);
        ProbeVerdict?[] verdicts = [.. new[] { true, true, false, false, true, false, false, false, true, true }.Select(counter.Add)];
        Assert.Equal(
            [null, ProbeVerdict.Success, null, null, null, null, null, ProbeVerdict.Failure, null, ProbeVerdict.Success],
            verdicts
        );
    }
}
