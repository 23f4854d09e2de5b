using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Yaml;
using Ballast.ComponentBase.Configuration;
using k8s.Models;

namespace Ballast.Client.Fencing;

/// <summary>The field <c>fencing</c>: true for watchdogs, or a command or a webhook that powers machines off.</summary>
/// <param name="Command">
/// The name of a program in the control planes' folder <c>fencing</c>. Not a path: who may edit a ConfigMap must not choose what root runs.
/// </param>
public sealed record FencingSettings(bool Enabled, string? Command = null, Uri? Webhook = null)
{
    public const string Field = "fencing";

    /// <summary>Its key in <c>kubeadm-config</c>, beside the ClusterConfiguration, which older builds can then still read.</summary>
    public const string Key = "Fencing";

    public bool PowersOff => Command is not null || Webhook is not null;

    public bool UsesWatchdogs => Enabled && !PowersOff;

    /// <summary>The text under <see cref="Key"/>.</summary>
    public string Render() => PowersOff ? YamlWriter.Write(ToJson()) : ToJson().ToJsonString();

    public JsonNode ToJson() =>
        Command is not null ? new JsonObject { ["command"] = Command }
        : Webhook is not null ? new JsonObject { ["webhook"] = Webhook.OriginalString }
        : JsonValue.Create(Enabled);

    /// <summary>Null if the cluster has not been told.</summary>
    /// <param name="failure">Makes the exception for what is wrong with the text.</param>
    public static FencingSettings? In(V1ConfigMap? configuration, Func<string, Exception> failure)
    {
        if (configuration?.Data?.TryGetValue(Key, out var text) != true)
            return null;
        if (bool.TryParse(text, out var isOn))
            return new(isOn);
        var file = ConfigurationFile.Parse(text!, $"ConfigMap kube-system/kubeadm-config, {Key}");
        var read = Read(file.Document());
        file.Check(failure);
        return read;
    }

    /// <summary>Null if the field says nothing. What is wrong is reported to its file.</summary>
    public static FencingSettings? Read(ConfigurationField field)
    {
        if (field.Value is not JsonObject)
            return field.Flag() is { } isOn ? new(isOn) : null;
        var command = field["command"].Text();
        var webhook = field["webhook"].Text();
        Uri? url = null;
        if (command is null == webhook is null)
            field.Refuse("should be true, false, or have one of command and webhook");
        else if (command is not null && (command[0] == '.' || !command.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')))
            field["command"].Refuse($"is \"{command}\", but should be the name of a program in /etc/kubernetes/fencing, like ipmi-off");
        else if (webhook is not null && !(Uri.TryCreate(webhook, UriKind.Absolute, out url) && url is { Scheme: "https", UserInfo: "" }))
            field["webhook"].Refuse("should be an https URL without a password: every node can read it");
        else
            return new(Enabled: true, command, url);
        return null;
    }
}
