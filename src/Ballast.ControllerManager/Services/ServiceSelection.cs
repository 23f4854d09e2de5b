using System.Net;
using System.Net.Sockets;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.ControllerManager.Services;

/// <summary>Which pods back which services.</summary>
internal static class ServiceSelection
{
    public const string HeadlessLabel = "service.kubernetes.io/headless";

    extension(V1Service service)
    {
        public bool HasSelector => service.Spec?.Selector is { Count: > 0 };

        /// <summary>The controllers write its endpoints.</summary>
        public bool SelectsPods => service.HasSelector && service.Spec.Type != "ExternalName";

        /// <summary><c>IPv4</c>, <c>IPv6</c> or both; the primary one first. An old Service has only its address.</summary>
        public IList<string> Families =>
            service.Spec.IpFamilies is { Count: > 0 } families
                ? families
                : [service.Spec.ClusterIP?.Contains(':', StringComparison.Ordinal) == true ? "IPv6" : "IPv4"];

        public bool IsHeadless => service.Spec?.ClusterIP == "None";

        public bool PublishesNotReady => service.Spec?.PublishNotReadyAddresses == true;
    }

    /// <summary>The services that select a pod with these labels.</summary>
    public static IEnumerable<ObjectKey> Selecting(Store<V1Service> services, string ns, IDictionary<string, string>? labels)
    {
        if (labels is null)
            yield break;
        foreach (var service in services.InNamespace(ns))
        {
            if (service.HasSelector && service.Spec.Selector.All(s => labels.TryGetValue(s.Key, out var value) && value == s.Value))
                yield return ObjectKey.Of(service);
        }
    }

    /// <summary>The pods that a service selects.</summary>
    public static IEnumerable<V1Pod> SelectedBy(Store<V1Pod> pods, V1Service service)
    {
        var selector = LabelSelector.From(new Dictionary<string, string>(service.Spec.Selector));
        return pods.InNamespace(service.Metadata.NamespaceProperty).Where(p => selector.Matches(p.Metadata.Labels));
    }

    /// <summary>The pod's address of that family, in its canonical form; null if it has none.</summary>
    public static string? AddressOf(V1Pod pod, string family) =>
        (pod.Status?.PodIPs is { Count: > 0 } all ? all.Select(i => i.Ip) : [pod.Status?.PodIP ?? ""])
            .Select(text => IPAddress.TryParse(text, out var address) ? address : null)
            .FirstOrDefault(a => a?.AddressFamily == (family == "IPv6" ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork))
            ?.ToString();

    /// <summary>The number that a service port has in a pod; null if the pod names no such port.</summary>
    public static int? TargetPort(V1Pod pod, V1ServicePort port)
    {
        var target = port.TargetPort?.Value;
        if (string.IsNullOrEmpty(target) || target == "0")
            return port.Port;
        if (int.TryParse(target, System.Globalization.CultureInfo.InvariantCulture, out var number))
            return number;
        var containers = pod.Spec.Containers.Concat((pod.Spec.InitContainers ?? []).Where(c => c.RestartPolicy == "Always"));
        return containers
            .SelectMany(c => c.Ports ?? [])
            .FirstOrDefault(p => p.Name == target && (p.Protocol ?? "TCP") == (port.Protocol ?? "TCP"))
            ?.ContainerPort;
    }

    /// <summary>The name under which DNS knows the pod within the service.</summary>
    public static string? HostnameOf(V1Pod pod, V1Service service) =>
        !string.IsNullOrEmpty(pod.Spec.Hostname) && pod.Spec.Subdomain == service.Metadata.Name ? pod.Spec.Hostname : null;

    public static V1ObjectReference ReferenceTo(V1Pod pod) =>
        new()
        {
            Kind = "Pod",
            NamespaceProperty = pod.Metadata.NamespaceProperty,
            Name = pod.Metadata.Name,
            Uid = pod.Metadata.Uid,
        };

    /// <summary>Reports each pod that may change a service's endpoints. One that has changed is reported as it was, and as it is.</summary>
    public static void OnChange(Informer<V1Pod> pods, Action<V1Pod> report) =>
        pods.AddHandler(
            report,
            (old, now) =>
            {
                if (!Matters(old, now))
                    return;
                report(old);
                report(now);
            },
            report
        );

    /// <summary>True if a change of the pod can change a service's endpoints.</summary>
    private static bool Matters(V1Pod old, V1Pod now) =>
        old.Status?.PodIP != now.Status?.PodIP
        || !(old.Status?.PodIPs ?? []).Select(i => i.Ip).SequenceEqual((now.Status?.PodIPs ?? []).Select(i => i.Ip))
        || old.Status?.Phase != now.Status?.Phase
        || old.Spec?.NodeName != now.Spec?.NodeName
        || old.Metadata.DeletionTimestamp != now.Metadata.DeletionTimestamp
        || Ready(old) != Ready(now)
        || !Json.Same(old.Metadata.Labels, now.Metadata.Labels);

    private static string? Ready(V1Pod pod) => pod.Status?.Conditions?.FirstOrDefault(c => c.Type == "Ready")?.Status;
}
