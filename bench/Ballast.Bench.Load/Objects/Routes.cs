using System.Text;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Objects;

/// <summary>Custom resources in the style of the Gateway API's routes: 2 KB, with defaults, and ten CEL rules.</summary>
internal sealed class Routes : ObjectKind
{
    public const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

    private static readonly string Group = $"bench-{Environment.ProcessId}.ballast.dev";

    private static readonly string Definition = $$"""
        {"metadata": {"name": "routes.{{Group}}"},
         "spec": {"group": "{{Group}}", "scope": "Namespaced", "names": {"plural": "routes", "kind": "Route"},
           "versions": [{"name": "v1", "served": true, "storage": true, "subresources": {"status": {} },
             "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": {{Spec}},
               "status": {"type": "object", "properties": {"observedGeneration": {"type": "integer"} } } } } } }]} }
        """;

    private static readonly byte[] First = Encoding.UTF8.GetBytes(
        $$"""
        {"apiVersion": "{{Group}}/v1", "kind": "Route", "metadata": {"name": "{{Bench.NameOf(0)}}", "labels": {"app": "shop"} },
         "spec": {"class": "public", "revision": "{{Counter}}999999999", "minReplicas": 2, "maxReplicas": 10,
           "hostnames": ["shop.example.com", "www.shop.example.com", "*.cdn.example.com"],
           "rules": [{{string.Join(',', ((string[])["cart", "search", "orders", "images"]).Select(Rule))}}]} }
        """
    );

    public override string MediaType => Bench.Json;

    /// <summary>Their operator.</summary>
    public override int Watchers => 1;

    private static string Spec =>
        """
            {"type": "object", "required": ["class", "rules"],
             "x-kubernetes-validations": [
               {"rule": "self.minReplicas <= self.maxReplicas"},
               {"rule": "self.class == oldSelf.class", "message": "class is immutable"},
               {"rule": "self.hostnames.all(h, !h.contains('*') || h.startsWith('*.'))"},
               {"rule": "self.rules.all(a, self.rules.exists_one(b, a.path.value == b.path.value))"}],
             "properties": {
               "class": {"type": "string", "maxLength": 63},
               "revision": {"type": "string", "maxLength": 63},
               "minReplicas": {"type": "integer", "minimum": 0, "default": 1},
               "maxReplicas": {"type": "integer", "minimum": 1, "default": 1},
               "hostnames": {"type": "array", "maxItems": 16, "x-kubernetes-list-type": "set",
                 "items": {"type": "string", "maxLength": 253, "pattern": "^(\\*\\.)?[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}},
               "rules": {"type": "array", "maxItems": 16, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
                 "items": {"type": "object", "required": ["name", "path", "backends"],
                   "x-kubernetes-validations": [
                     {"rule": "self.backends.map(b, b.weight).sum() == 100"},
                     {"rule": "!has(self.timeout) || duration(self.timeout) <= duration('5m')"}],
                   "properties": {
                     "name": {"type": "string", "maxLength": 63},
                     "timeout": {"type": "string", "maxLength": 16},
                     "path": {"type": "object",
                       "x-kubernetes-validations": [
                         {"rule": "self.type == 'Expression' || self.value.startsWith('/')"},
                         {"rule": "!self.value.contains('//') && !self.value.endsWith('/..')"},
                         {"rule": "self.value.matches('^[-A-Za-z0-9/._~]+$')"}],
                       "properties": {
                         "type": {"type": "string", "enum": ["Exact", "Prefix", "Expression"], "default": "Prefix"},
                         "value": {"type": "string", "maxLength": 256}}},
                     "backends": {"type": "array", "maxItems": 8,
                       "items": {"type": "object", "required": ["name"],
                         "x-kubernetes-validations": [{"rule": "self.kind != 'Service' || has(self.port)"}],
                         "properties": {
                           "kind": {"type": "string", "maxLength": 63, "default": "Service"},
                           "name": {"type": "string", "maxLength": 253},
                           "port": {"type": "integer", "minimum": 1, "maximum": 65535},
                           "weight": {"type": "integer", "minimum": 0, "default": 1}}}}}}}}}
            """;

    public override string PathIn(string ns) => $"/apis/{Group}/v1/namespaces/{ns}/routes";

    public override async Task PrepareAsync(Bench bench, string ns, CancellationToken cancel)
    {
        var api = bench.Connections[0];
        if (!await api.EnsureAsync(Definitions, Definition, cancel))
            return;
        bench.RemoveAtTheEnd($"{Definitions}/routes.{Group}");
        await Wait.UntilAsync("the CRD to be served", () => api.IsServedAsync(PathIn(ns), cancel), cancel);
        // For five seconds after it has established a CRD, upstream delays each create by two.
        await Task.Delay(TimeSpan.FromSeconds(5), cancel);
    }

    public override byte[] New(int index) => Named(First, index);

    private static string Rule(string name) =>
        $$"""
            {"name": "{{name}}", "timeout": "30s", "path": {"value": "/api/v2/{{name}}"},
             "backends": [{"name": "{{name}}", "port": 8080, "weight": 90}, {"name": "{{name}}-canary", "port": 8080, "weight": 10}]}
            """;
}
