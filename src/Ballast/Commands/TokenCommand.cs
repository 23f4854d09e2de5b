using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Ballast.Admin;
using Ballast.Admin.Tokens;
using Ballast.ApiMachinery.Serialization;
using Ballast.Client;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Http;
using k8s.Models;

namespace Ballast.Commands;

/// <summary><c>ballast token create|list|delete|generate</c>.</summary>
internal static class TokenCommand
{
    private const string OfControlPlane = "/etc/kubernetes/admin.conf";

    private static readonly JsonCodec Json = new(new(JsonSerializerDefaults.Web) { WriteIndented = true });

    public static Command Create()
    {
        var command = new Command("token", "Create, list and delete the tokens that hosts join with.").WithExamples(
            "ballast token create --print-join-command"
        );
        command.Subcommands.Add(CreateToken());
        command.Subcommands.Add(List());
        command.Subcommands.Add(Delete());
        command.Subcommands.Add(Generate());
        return command;
    }

    private static Command CreateToken()
    {
        var command = new Command("create", "Create a token.").WithExamples(
            "ballast token create --print-join-command",
            "ballast token create --ttl 2h --description 'for the new rack'"
        );
        var text = new Argument<string?>("TOKEN")
        {
            Description = "The token, as 'ballast token generate' prints it. Default: a random one.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var ttl = new Option<string>("--ttl")
        {
            Description = "How long the token is valid; 0 for no expiry.",
            DefaultValueFactory = _ => "24h",
            HelpName = "DURATION",
        };
        var description = new Option<string>("--description")
        {
            Description = "A note about what the token is for.",
            DefaultValueFactory = _ => "",
            HelpName = "TEXT",
        };
        var usages = new Option<string>("--usages")
        {
            Description = "What the token may be used for.",
            DefaultValueFactory = _ => "signing,authentication",
            HelpName = "USAGES",
        };
        var groups = new Option<string>("--groups")
        {
            Description = "The groups that a client with this token belongs to.",
            DefaultValueFactory = _ => BootstrapToken.JoinGroup,
            HelpName = "GROUPS",
        };
        var print = new Option<bool>("--print-join-command") { Description = "Print the complete join command for a host." };
        var key = new Option<string?>("--certificate-key")
        {
            Description = "With --print-join-command: print the command for a control plane, with this key.",
            HelpName = "KEY",
        };
        command.Arguments.Add(text);
        foreach (var option in new Option[] { ttl, description, usages, groups, print, key })
            command.Options.Add(option);
        OnCluster(command, async (client, result, cancel) =>
        {
            if (!GoDuration.TryParse(result.GetValue(ttl)!, out var lifetime) || lifetime < TimeSpan.Zero)
                throw new ClusterException($"--ttl {result.GetValue(ttl)} is not a duration: write 24h, or 0 for no expiry", 2);
            var token = (result.GetValue(text) is { } given ? BootstrapToken.Parse(given) : BootstrapToken.Generate()) with
            {
                Lifetime = lifetime,
                Description = result.GetValue(description)!,
                Usages = result.GetValue(usages)!.Split(',', StringSplitOptions.RemoveEmptyEntries),
                Groups = result.GetValue(groups)!.Split(',', StringSplitOptions.RemoveEmptyEntries),
            };
            var join = result.GetValue(print) ? await JoinCommandAsync(client, result.GetValue(key), cancel) : null;
            await new BootstrapTokenSecrets(client, TimeProvider.System).CreateAsync(token, cancel);
            Console.WriteLine(join is null ? token.Text : string.Format(CultureInfo.InvariantCulture, join, token.Text));
        });
        return command;
    }

    private static Command List()
    {
        var command = new Command("list", "List the tokens. Their secrets are not shown.").WithExamples(
            "ballast token list",
            "ballast token list -o json"
        );
        var output = new Option<string>("-o", "--output") { Description = "The output format.", DefaultValueFactory = _ => "table" };
        output.AcceptOnlyFromAmong("table", "json");
        command.Options.Add(output);
        OnCluster(command, async (client, result, cancel) =>
        {
            var tokens = await new BootstrapTokenSecrets(client, TimeProvider.System).ListAsync(cancel);
            if (result.GetValue(output) == "json")
                Console.WriteLine(Json.Serialize(tokens));
            else
                Print(tokens);
        });
        return command;
    }

    private static Command Delete()
    {
        var command = new Command("delete", "Delete tokens. Nobody can join with them afterwards.").WithExamples(
            "ballast token delete abcdef"
        );
        var ids = new Argument<string[]>("ID")
        {
            Description = "The ids, as 'ballast token list' shows them, or complete tokens.",
            Arity = ArgumentArity.OneOrMore,
        };
        command.Arguments.Add(ids);
        OnCluster(command, async (client, result, cancel) =>
        {
            var secrets = new BootstrapTokenSecrets(client, TimeProvider.System);
            foreach (var id in result.GetValue(ids)!.Select(i => i.Split('.')[0]))
                Console.WriteLine(
                    await secrets.DeleteAsync(id, cancel) ? $"Deleted the token {id}." : $"There is no token {id}: nothing to do."
                );
        });
        return command;
    }

    private static Command Generate()
    {
        var command = new Command("generate", "Print a new token, without creating it.").WithExamples("ballast token generate");
        command.OnRun(
            (_, _) =>
            {
                Console.WriteLine(BootstrapToken.Generate().Text);
                return Task.FromResult(0);
            }
        );
        return command;
    }

    /// <summary>
    /// Has a placeholder for the token, so that nothing is left half-done if the cluster does not publish its join information.
    /// </summary>
    private static async Task<string> JoinCommandAsync(ApiClient client, string? certificateKey, CancellationToken cancel)
    {
        if (
            await client.Resources<V1ConfigMap>().FindAsync(ClusterInfo.Namespace, ClusterInfo.Name, cancel) is not { } map
            || map.Data?.TryGetValue(ClusterInfo.ContentKey, out var content) != true
        )
            throw new ClusterException(
                $"the cluster does not publish how to reach it: {ClusterInfo.Namespace}/{ClusterInfo.Name} is missing"
            )
            {
                Hint = "ballast init phase bootstrap-token",
            };
        var info = ClusterInfo.Parse(content!);
        using var ca = X509Certificate2.CreateFromPem(info.CaPem);
        var command = $"ballast join {new Uri(info.Server).Authority} --token {{0}} --discovery-token-ca-cert-hash {PublicKeyPin.Of(ca)}";
        return certificateKey is null
            ? command
            : $"{command} --control-plane --certificate-key {CertificateKey.Parse(certificateKey).Text}";
    }

    private static void OnCluster(Command command, Func<ApiClient, ParseResult, CancellationToken, Task> act)
    {
        var kubeconfig = new Option<string>("--kubeconfig")
        {
            Description = "An administrator's kubeconfig.",
            DefaultValueFactory = _ => Environment.GetEnvironmentVariable("KUBECONFIG") is { Length: > 0 } path ? path : OfControlPlane,
            HelpName = "FILE",
        };
        command.Options.Add(kubeconfig);
        command.OnRun(
            async (result, cancel) =>
            {
                var path = result.GetValue(kubeconfig)!;
                try
                {
                    using var client = Client(path);
                    await act(client, result, cancel);
                    return 0;
                }
                catch (Exception refused) when (refused.IsHttpFailure)
                {
                    throw new ClusterException($"the cluster of {path} refused the request or did not answer: {refused.ApiMessage}");
                }
            }
        );
    }

    private static ApiClient Client(string kubeconfig)
    {
        try
        {
            // Elsewhere than on a control plane, the cluster is reached as kubectl reaches it.
            return ClientFactory.Create(kubeconfig, "ballast", proxy: kubeconfig == OfControlPlane ? null : ProxyRules.OfEnvironment);
        }
        catch (Exception wrong) when (wrong is k8s.Exceptions.KubeConfigException or IOException or UnauthorizedAccessException)
        {
            throw new ClusterException($"the kubeconfig cannot be used: {wrong.Message}", cause: wrong)
            {
                Hint = "name an administrator's kubeconfig with --kubeconfig, or run this on a control plane",
            };
        }
    }

    private static void Print(IReadOnlyList<StoredToken> tokens)
    {
        string[][] rows =
        [
            ["ID", "EXPIRES", "USAGES", "GROUPS", "DESCRIPTION"],
            .. tokens.Select(t =>
                new[]
                {
                    t.Id,
                    t.Expiration?.ToString("u", CultureInfo.InvariantCulture) ?? "never",
                    string.Join(',', t.Usages),
                    string.Join(',', t.Groups),
                    t.Description,
                }
            ),
        ];
        var widths = rows[0].Select((_, i) => rows.Max(r => r[i].Length)).ToArray();
        foreach (var row in rows)
            Console.WriteLine(string.Join("   ", row.Select((cell, i) => cell.PadRight(widths[i]))).TrimEnd());
    }
}
