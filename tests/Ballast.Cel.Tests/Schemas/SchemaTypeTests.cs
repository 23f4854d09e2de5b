namespace Ballast.Cel.Tests.Schemas;

/// <summary>What validation rules see of a custom resource.</summary>
public sealed class SchemaTypeTests
{
    private const string Schema = """
        {"type": "object", "required": ["replicas"], "properties": {
          "replicas": {"type": "integer"},
          "weight": {"type": "number"},
          "port": {"x-kubernetes-int-or-string": true},
          "since": {"type": "string", "format": "date-time"},
          "day": {"type": "string", "format": "date"},
          "ttl": {"type": "string", "format": "duration"},
          "data": {"type": "string", "format": "byte"},
          "note": {"type": "string", "nullable": true},
          "foo-bar": {"type": "string"},
          "a.b/c__d": {"type": "string"},
          "namespace": {"type": "string"},
          "labels": {"type": "object", "additionalProperties": {"type": "string"}},
          "set": {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}},
          "set2": {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}},
          "ports": {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
            "items": {"type": "object", "properties": {"name": {"type": "string"}, "port": {"type": "integer"}}}},
          "ports2": {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
            "items": {"type": "object", "properties": {"name": {"type": "string"}, "port": {"type": "integer"}}}},
          "open": {"type": "object", "x-kubernetes-preserve-unknown-fields": true, "properties": {"a": {"type": "integer"}}},
          "open2": {"type": "object", "x-kubernetes-preserve-unknown-fields": true, "properties": {"a": {"type": "integer"}}},
          "anything": {"x-kubernetes-preserve-unknown-fields": true}
        }}
        """;

    [Theory]
    [InlineData("self.replicas + 1 == 4", """{"replicas": 3}""")]
    [InlineData("self.weight == 2.0", """{"weight": 2}""")]
    [InlineData("type(self.port) == int ? self.port < 100 : self.port.endsWith('%')", """{"port": "10%"}""")]
    [InlineData("type(self.port) == int ? self.port < 100 : self.port.endsWith('%')", """{"port": 10}""")]
    [InlineData(
        "self.since.getFullYear() == 2026 && self.day.getDate() == 18",
        """{"since": "2026-12-18T00:00:00Z", "day": "2026-12-18"}"""
    )]
    [InlineData("self.ttl > duration('1h')", """{"ttl": "1h1s"}""")]
    [InlineData("self.data == b'hello'", """{"data": "aGVsbG8="}""")]
    [InlineData("self.foo__dash__bar == 'x' && self.a__dot__b__slash__c__underscores__d == 'y'", """{"foo-bar": "x", "a.b/c__d": "y"}""")]
    [InlineData("self.__namespace__ == 'n' && self.namespace == 'n'", """{"namespace": "n"}""")]
    [InlineData("!has(self.note) && !has(self.weight) && has(self.replicas)", """{"replicas": 0, "note": null}""")]
    [InlineData("self.labels.all(k, self.labels[k].startsWith(k)) && 'a' in self.labels", """{"labels": {"a": "ab", "c": "cd"}}""")]
    [InlineData("self.set == self.set2 && self.set + self.set2 == ['a', 'b']", """{"set": ["a", "b"], "set2": ["b", "a"]}""")]
    [InlineData(
        "dyn(self.ports) != dyn(self.ports2) && (dyn(self.ports) + dyn(self.ports2)).map(p, p.port) == [3, 2, 4]",
        """{"ports": [{"name": "a", "port": 1}, {"name": "b", "port": 2}], "ports2": [{"name": "a", "port": 3}, {"name": "c", "port": 4}]}"""
    )]
    [InlineData(
        "dyn(self.ports) == dyn(self.ports2)",
        """{"ports": [{"name": "a", "port": 1}, {"name": "b"}], "ports2": [{"name": "b"}, {"name": "a", "port": 1}]}"""
    )]
    [InlineData("self.set != ['a', 'a'] && self.set + ['c', 'c'] == ['c', 'b', 'a']", """{"set": ["a", "b"]}""")]
    [InlineData("self.set == self.set2", """{"set": ["a", "a"], "set2": ["a", "a"]}""")]
    [InlineData("self.ports != [self.ports[0], self.ports[0]]", """{"ports": [{"name": "a"}, {"name": "b"}]}""")]
    [InlineData("dyn(self.open) != dyn(self.open2)", """{"open": {"a": 1, "x": [1]}, "open2": {"a": 1, "x": [2]}}""")]
    [InlineData("dyn(self.open) == dyn(self.open2)", """{"open": {"a": 1, "x": [1]}, "open2": {"x": [1], "a": 1}}""")]
    public void Rules_see_the_data(string rule, string data) => Assert.Equal(CelValue.True, Expressions.Evaluate(rule, Schema, data));

    [Theory]
    [InlineData("self.replicas == 1", """{"replicas": "many"}""", "invalid data, expected int, got string")]
    [InlineData("self.replicas == 1", """{"replicas": 1.5}""", "invalid data, expected int, got number")]
    [InlineData("self.replicas == 1", "{}", "no such key: replicas")]
    [InlineData("self.port == 1", """{"port": true}""", "invalid data, expected XIntOrString value to be either a string or integer")]
    public void Data_that_does_not_fit_is_an_error(string rule, string data, string message) =>
        Assert.Equal(message, Expressions.Evaluate(rule, Schema, data).AsError);

    [Theory]
    [InlineData("self.anything == 1", "undefined field 'anything'")]
    [InlineData("self.open.x == 1", "undefined field 'x'")]
    [InlineData("self.replicas == 'a'", "found no matching overload for '_==_' applied to '(int, string)'")]
    public void What_the_schema_leaves_open_is_not_to_be_seen(string rule, string problem)
    {
        var environment = CelEnvironment.Kubernetes.With("self", Expressions.TypeOf(Schema));
        Assert.Contains(problem, Assert.Throws<CelCompilationException>(() => environment.Compile(rule)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_resource_always_has_a_name_and_a_kind()
    {
        var environment = CelEnvironment.Kubernetes.With("self", Expressions.TypeOf("""{"type": "object"}""", isResource: true));
        Assert.Equal(CelType.String, environment.Compile("self.metadata.name + self.kind").ResultType);
        Assert.Throws<CelCompilationException>(() => environment.Compile("self.metadata.labels"));
    }

    [Theory]
    [InlineData("""{"type": "object"}""", true)]
    [InlineData("""{"type": "object", "x-kubernetes-embedded-resource": true}""", false)]
    public void Only_the_name_of_a_custom_resource_is_known_to_be_short(string schema, bool isCheap)
    {
        var environment = CelEnvironment.Kubernetes.With("self", Expressions.TypeOf(schema, isResource: true));

        Assert.Equal(isCheap, environment.Compile("self.metadata.name.contains(self.metadata.generateName)").EstimatedCost.Max < 20_000);
    }
}
