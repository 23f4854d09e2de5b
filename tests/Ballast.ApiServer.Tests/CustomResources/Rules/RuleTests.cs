namespace Ballast.ApiServer.Tests.CustomResources.Rules;

/// <summary>What rules do to objects.</summary>
public sealed class RuleTests
{
    [Theory]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: self > 3}]}", "4", "")]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: self > 3}]}", "3", "x: Invalid value: 3: failed rule: self > 3")]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: self > 3, message: more}]}", "3", "x: Invalid value: 3: more")]
    [InlineData(
        "{type: string, x-kubernetes-validations: [{rule: self != 'a', messageExpression: \"'no %s'.format([self])\", message: more}]}",
        "a",
        "x: Invalid value: \"a\": no a"
    )]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 3, messageExpression: \"['a'][self]\", message: fixed}]}",
        "3",
        "x: Invalid value: 3: fixed"
    )]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 3, messageExpression: \"self > 0 ? ' ' : 'a'\"}]}",
        "3",
        "x: Invalid value: 3: failed rule: self > 3"
    )]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 3, reason: FieldValueForbidden, message: never}]}",
        "3",
        "x: Forbidden: never"
    )]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 3, reason: FieldValueRequired, message: never}]}",
        "3",
        "x: Required value: never"
    )]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 3, reason: FieldValueDuplicate, message: never}]}",
        "3",
        "x: Duplicate value: 3"
    )]
    [InlineData(
        "{type: object, properties: {a: {type: integer}}, x-kubernetes-validations: [{rule: has(self.a), fieldPath: .a, message: set a}]}",
        "{}",
        "x.a: Invalid value: set a"
    )]
    [InlineData(
        "{type: object, additionalProperties: {type: integer, x-kubernetes-validations: [{rule: self > 3}]}}",
        "{a: 4, b: 1}",
        "x[b]: Invalid value: 1: failed rule: self > 3"
    )]
    [InlineData(
        "{type: array, items: {type: object, properties: {a: {type: integer, x-kubernetes-validations: [{rule: self > 3}]}}}}",
        "[{a: 4}, {a: 2}, {}]",
        "x[1].a: Invalid value: 2: failed rule: self > 3"
    )]
    [InlineData("{type: string, nullable: true, x-kubernetes-validations: [{rule: self == 'a'}]}", "null", "")]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: self == oldSelf}]}", "3", "")]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: oldSelf.hasValue(), optionalOldSelf: true}]}",
        "3",
        "x: Invalid value: 3: failed rule: oldSelf.hasValue()"
    )]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: 1 / self > 3}]}",
        "0",
        "x: Invalid value: \"integer\": division by zero evaluating rule: 1 / self > 3"
    )]
    [InlineData(
        "{x-kubernetes-int-or-string: true, x-kubernetes-validations: [{rule: self > 3}]}",
        "a",
        "x: Invalid value: \"\": 'no such overload': call arguments did not match a supported operator, function or macro signature for "
            + "rule: self > 3"
    )]
    [InlineData(
        "{x-kubernetes-int-or-string: true, x-kubernetes-validations: [{rule: \"type(self) == int ? self > 3 : self.endsWith('%')\"}]}",
        "10%",
        ""
    )]
    [InlineData(
        "{type: integer, maximum: 2, x-kubernetes-validations: [{rule: self > 3}]}",
        "3",
        "x: Invalid value: 3: x in body should be less than or equal to 2\nx: Invalid value: 3: failed rule: self > 3"
    )]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 3}]}",
        "three",
        "x: Invalid value: \"string\": x in body must be of type integer: \"string\"\n<nil>: Invalid value: null: some validation rules were "
            + "not checked because the object was invalid; correct the existing errors to complete validation"
    )]
    public void A_new_object(string property, string value, string errors) =>
        Assert.Equal(errors, string.Join('\n', Of(property).Write($"{{x: {value}}}")));

    [Theory]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: self >= oldSelf}]}", "3", "4", "")]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self >= oldSelf}]}",
        "3",
        "2",
        "x: Invalid value: 2: failed rule: self >= oldSelf"
    )]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: oldSelf.orValue(3) == self, optionalOldSelf: true}]}", "3", "3", "")]
    [InlineData(
        "{type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [k], items: {type: object, required: [k], "
            + "properties: {k: {type: string}, v: {type: integer, x-kubernetes-validations: [{rule: self == oldSelf}]}}}}",
        "[{k: a, v: 1}, {k: b, v: 2}]",
        "[{k: c, v: 3}, {k: b, v: 2}, {k: a, v: 3}]",
        "x[2].v: Invalid value: 3: failed rule: self == oldSelf"
    )]
    [InlineData(
        "{type: object, additionalProperties: {type: integer, x-kubernetes-validations: [{rule: self == oldSelf}]}}",
        "{a: 1, b: 2}",
        "{b: 3, c: 1}",
        "x[b]: Invalid value: 3: failed rule: self == oldSelf"
    )]
    public void An_update(string property, string old, string value, string errors) =>
        Assert.Equal(errors, string.Join('\n', Of(property).Write($"{{x: {value}}}", $"{{x: {old}}}")));

    /// <summary>The rule is newer than the object.</summary>
    [Theory]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: self > 3}]}", "1", "1", true)]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: self > 3}]}", "1", "2", false)]
    [InlineData("{type: array, items: {type: integer, x-kubernetes-validations: [{rule: self > 3}]}}", "[1, 4]", "[1, 5]", true)]
    [InlineData("{type: array, items: {type: integer, x-kubernetes-validations: [{rule: self > 3}]}}", "[4, 1]", "[1, 4]", false)]
    [InlineData(
        "{type: array, x-kubernetes-list-type: atomic, items: {type: integer, x-kubernetes-validations: [{rule: self > 3}]}}",
        "[1, 4]",
        "[1, 5]",
        false
    )]
    [InlineData(
        "{type: array, x-kubernetes-list-type: atomic, items: {type: integer, x-kubernetes-validations: [{rule: self > 3}]}}",
        "[1, 4]",
        "[1, 4]",
        true
    )]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: self > oldSelf}]}", "1", "1", false)]
    public void What_was_wrong_before_and_is_the_same_passes_with_a_warning(string property, string old, string value, bool passes)
    {
        var (document, before) = ($"{{y: new, x: {value}}}", $"{{y: old, x: {old}}}");
        Assert.Equal(passes, Of(property).Write(document, before).Length == 0);
        Assert.Equal(passes, Of(property).Warnings(document, before).Length > 0);
    }

    [Fact]
    public void Rules_of_the_object_see_its_name_and_kind_and_hold_for_its_status()
    {
        var things = new RuledResource(
            """
            type: object
            x-kubernetes-validations:
            - {rule: "self.metadata.name.startsWith('a') && self.kind == 'Thing'", message: wrong name}
            - {rule: "!has(self.status) || self.status.ready <= self.spec.replicas", message: too many are ready, fieldPath: .status.ready}
            properties:
              spec: {type: object, properties: {replicas: {type: integer}}}
              status: {type: object, properties: {ready: {type: integer}}}
            """
        );
        const string Good = "{apiVersion: example.com/v1, kind: Thing, metadata: {name: a}, spec: {replicas: 2}, status: {ready: 2}}";
        Assert.Empty(things.Write(Good));
        Assert.Equal(["<nil>: Invalid value: wrong name"], things.Write(Good.Replace("name: a", "name: b", StringComparison.Ordinal)));
        Assert.Equal(
            ["status.ready: Invalid value: too many are ready"],
            things.WriteStatus(Good.Replace("ready: 2", "ready: 3", StringComparison.Ordinal), Good)
        );
    }

    [Fact]
    public void One_expression_and_all_of_an_object_together_have_a_budget()
    {
        const string Slow = "{type: array, items: {type: integer}, x-kubernetes-validations: [{rule: 'self.all(a, self.all(b, a == b))'}]}";
        Assert.Equal(
            [
                "x: Invalid value: \"array\": 'operation cancelled: actual cost limit exceeded': no further validation rules will be run "
                    + "due to call cost exceeds limit for rule: self.all(a, self.all(b, a == b))",
            ],
            Of(Slow).Write($"{{x: [{Repeat("1", 1000)}]}}")
        );
        // Each list takes about a fortieth of what there is.
        Assert.Equal(
            ["x[", "no further validation rules will be run"],
            Of($"{{type: array, items: {Slow}}}").Write($"{{x: [{Repeat($"[{Repeat("1", 250)}]", 100)}]}}") is [var error]
                ? [error[..2], error[^39..]]
                : []
        );

        static string Repeat(string item, int count) => string.Join(", ", Enumerable.Repeat(item, count));
    }

    [Fact]
    public void Rules_end_with_the_request()
    {
        using var gone = new CancellationTokenSource();
        using var work = Ballast.ApiMachinery.Objects.CancellationScope.Begin(gone.Token);
        var things = Of("{type: array, items: {type: integer}, x-kubernetes-validations: [{rule: 'self.all(a, self.all(b, a == b))'}]}");
        Assert.Empty(RuledResource.Define(Rule("self > 3")));
        Assert.Empty(things.Write("{x: [1]}"));
        gone.Cancel();
        Assert.Throws<OperationCanceledException>(() => RuledResource.Define(Rule("self > 3")));
        Assert.Throws<OperationCanceledException>(() => things.Write($"{{x: [{string.Join(", ", Enumerable.Repeat("1", 500))}]}}"));
    }

    private static string Rule(string rule) =>
        $"{{type: object, properties: {{x: {{type: integer, x-kubernetes-validations: [{{rule: {rule}}}]}}}}}}";

    private static RuledResource Of(string property) => new($"{{type: object, properties: {{x: {property}, y: {{type: string}}}}}}");
}
