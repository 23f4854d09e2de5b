namespace Ballast.ApiServer.Tests.CustomResources.Rules;

/// <summary>Which rules a CRD may have.</summary>
public sealed class RuleDefinitionTests
{
    private const string Root = "spec.validation.openAPIV3Schema";
    private const string Advice =
        " (try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)";

    [Theory]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 0, message: must be more than that, reason: FieldValueRequired}]}"
    )]
    [InlineData("{type: string, x-kubernetes-validations: [{rule: \"self.matches('^a') && self.contains('b')\"}]}")]
    [InlineData("{type: string, x-kubernetes-validations: [{rule: oldSelf.orValue('') != self, optionalOldSelf: true}]}")]
    [InlineData("{type: string, x-kubernetes-validations: [{rule: \"{'small': 0, 'large': 1}[self] > 0\"}]}")]
    [InlineData(
        "{type: object, properties: {a: {type: integer}, b: {type: integer}}, "
            + "x-kubernetes-validations: [{rule: self.a < self.b, messageExpression: \"'a=%d b=%d'.format([self.a, self.b])\", fieldPath: .a}]}"
    )]
    [InlineData(
        "{type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [k], items: {type: object, required: [k], "
            + "properties: {k: {type: string}, v: {type: integer, x-kubernetes-validations: [{rule: self == oldSelf}]}}}}"
    )]
    [InlineData(
        "{type: object, properties: {a.b: {type: string}}, x-kubernetes-validations: [{rule: has(self.a__dot__b), fieldPath: \"['a.b']\"}]}"
    )]
    [InlineData(
        "{type: array, maxItems: 16, items: {type: string, maxLength: 63}, "
            + "x-kubernetes-validations: [{rule: 'self.all(a, self.exists_one(b, a == b))', messageExpression: \"'not ' + self[0] + '!'\"}]}"
    )]
    [InlineData(
        "{type: array, maxItems: 8, items: {type: integer}, "
            + "x-kubernetes-validations: [{rule: self.isSorted()}, {rule: 'self.all(i, p, p > i)'}]}"
    )]
    [InlineData("{type: string, maxLength: 64, x-kubernetes-validations: [{rule: \"isCIDR(self) && cidr(self).containsIP('10.0.0.1')\"}]}")]
    [InlineData(
        "{type: string, maxLength: 253, x-kubernetes-validations: [{rule: '!format.dns1123Subdomain().validate(self).hasValue()', "
            + "messageExpression: 'format.dns1123Subdomain().validate(self).value()[0]'}]}"
    )]
    [InlineData(
        "{type: object, properties: {a: {type: string, format: date-time}, b: {type: string, format: duration}}, "
            + "x-kubernetes-validations: [{rule: \"self.a < timestamp('2030-01-01T00:00:00Z') && self.b <= duration('1h')\"}]}"
    )]
    [InlineData(
        "{type: object, maxProperties: 8, additionalProperties: {type: string, maxLength: 63}, "
            + "x-kubernetes-validations: [{rule: 'self.all(k, k.size() <= 20)'}, {rule: \"self.?team.orValue('') != 'root'\"}]}"
    )]
    public void Accepts(string property) => Assert.Equal("", string.Join('\n', Define(property)));

    [Theory]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self == true}]}",
        ".x-kubernetes-validations[0].rule: Invalid value: {\"Rule\":\"self == true\",\"Message\":\"\",\"MessageExpression\":\"\","
            + "\"Reason\":null,\"FieldPath\":\"\",\"OptionalOldSelf\":null}: compilation failed: ERROR: <input>:1:6: found no matching "
            + "overload for '_==_' applied to '(int, bool)'\n | self == true\n | .....^"
    )]
    [InlineData(
        "{type: object, properties: {a: {type: string}}, x-kubernetes-validations: [{rule: 'true'}, {rule: self.b, message: m}]}",
        ".x-kubernetes-validations[1].rule: Invalid value: {\"Rule\":\"self.b\",\"Message\":\"m\",\"MessageExpression\":\"\","
            + "\"Reason\":null,\"FieldPath\":\"\",\"OptionalOldSelf\":null}: compilation failed: ERROR: <input>:1:5: undefined field 'b'\n"
            + " | self.b\n | ....^"
    )]
    [InlineData(
        "{type: string, x-kubernetes-validations: [{rule: \"self.matches('[')\"}]}",
        "compilation failed: ERROR: <input>:1:14: invalid matches argument\n | self.matches('[')\n | .............^"
    )]
    [InlineData("{type: integer, x-kubernetes-validations: [{rule: self + 1}]}", "cel expression must evaluate to a bool")]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 1, messageExpression: self}]}",
        "messageExpression must evaluate to a string"
    )]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 1, messageExpression: other}]}",
        "messageExpression compilation failed: ERROR: <input>:1:1: undeclared reference to 'other' (in container '')\n | other\n | ^"
    )]
    [InlineData(
        "{type: string, x-kubernetes-validations: [{message: m}]}",
        ".x-kubernetes-validations[0].rule: Required value: rule is not specified"
    )]
    [InlineData(
        "{type: string, x-kubernetes-validations: [{rule: 'true', message: ' '}]}",
        ".x-kubernetes-validations[0].message: Invalid value: \" \": must be non-empty if specified"
    )]
    [InlineData(
        "{type: string, x-kubernetes-validations: [{rule: 'true', message: \"a\\nb\"}]}",
        ".x-kubernetes-validations[0].message: Invalid value: \"a\\nb\": must not contain line breaks"
    )]
    [InlineData(
        "{type: string, x-kubernetes-validations: [{rule: \"true\\n&& true\"}]}",
        ".x-kubernetes-validations[0].message: Required value: message must be specified if rule contains line breaks"
    )]
    [InlineData(
        "{type: string, x-kubernetes-validations: [{rule: 'true', reason: Because}]}",
        ".x-kubernetes-validations[0].reason: Unsupported value: \"Because\": supported values: \"FieldValueDuplicate\", "
            + "\"FieldValueForbidden\", \"FieldValueInvalid\", \"FieldValueRequired\""
    )]
    [InlineData(
        "{type: object, properties: {a: {type: string}}, x-kubernetes-validations: [{rule: 'true', fieldPath: .b}]}",
        ".x-kubernetes-validations[0].fieldPath: Invalid value: \".b\": must be a valid path"
    )]
    [InlineData(
        "{type: array, items: {type: object, properties: {a: {type: integer, x-kubernetes-validations: [{rule: self == oldSelf}]}}}}",
        ".items.properties[a].x-kubernetes-validations[0].rule: Invalid value: \"self == oldSelf\": oldSelf cannot be used on the "
            + "uncorrelatable portion of the schema within "
            + Root
            + ".properties[x]"
    )]
    [InlineData(
        "{type: string, x-kubernetes-validations: [{rule: self != '', optionalOldSelf: true}]}",
        ".x-kubernetes-validations[0].optionalOldSelf: Invalid value: true: may not be set if oldSelf is not used in rule"
    )]
    [InlineData(
        "{type: string, allOf: [{x-kubernetes-validations: [{rule: 'true'}]}]}",
        ".allOf[0].x-kubernetes-validations: Forbidden: must be empty to be structural"
    )]
    [InlineData(
        "{x-kubernetes-preserve-unknown-fields: true, x-kubernetes-validations: [{rule: 'true'}]}",
        ".x-kubernetes-validations: Internal error: internal error: failed to construct type information for x-kubernetes-validations "
            + "rules: unable to convert structural schema to CEL declarations"
    )]
    [InlineData(
        "{type: integer, default: 3, x-kubernetes-validations: [{rule: self > 3}]}",
        ".default: Invalid value: 3: failed rule: self > 3"
    )]
    [InlineData(
        "{type: integer, x-kubernetes-validations: [{rule: self > 1, messageExpression: \"'not ' + string(self)\"}]}",
        ".x-kubernetes-validations[0].messageExpression: Forbidden: estimated messageExpression cost exceeds budget by factor of "
    )]
    public void Refuses(string property, string error)
    {
        var errors = Define(property);
        if (error.StartsWith('.'))
            Assert.StartsWith(Root + ".properties[x]" + error, errors[0], StringComparison.Ordinal);
        else
            Assert.EndsWith(": " + error, Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void Refuses_a_rule_that_may_cost_too_much_and_says_what_would_help() =>
        Assert.Equal(
            [
                $"{Root}.properties[x].x-kubernetes-validations[0].rule: Forbidden: estimated rule cost exceeds budget by factor of "
                    + $"more than 100x{Advice}",
                $"{Root}.properties[x].x-kubernetes-validations[0].rule: Forbidden: contributed to estimated rule cost total exceeding "
                    + "cost limit for entire OpenAPIv3 schema",
                $"{Root}: Forbidden: x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema exceeds budget by "
                    + $"factor of more than 100x{Advice}",
            ],
            Define("{type: array, items: {type: string}, x-kubernetes-validations: [{rule: \"self.all(x, x.contains('gpu'))\"}]}")
        );

    /// <summary>The largest lists that upstream accepts for this rule.</summary>
    [Theory]
    [InlineData(16, 909_090)]
    [InlineData(63, 333_333)]
    [InlineData(253, 94_339)]
    [InlineData(1024, 24_154)]
    public void Estimates_costs_as_upstream_does(int maxLength, int maxItems)
    {
        Assert.Empty(Define(ListOf(maxItems)));
        Assert.Contains("exceeds budget by factor of 1.0", Assert.Single(Define(ListOf(maxItems + 1))), StringComparison.Ordinal);

        string ListOf(int max) =>
            $"{{type: array, maxItems: {max}, items: {{type: string, maxLength: {maxLength}}}, "
            + "x-kubernetes-validations: [{rule: \"self.all(x, x.contains('gpu'))\"}]}";
    }

    [Fact]
    public void A_rule_costs_as_often_as_its_value_can_be_there()
    {
        Assert.Empty(Define(Items("maxItems: 10, ")));
        Assert.Contains("estimated rule cost exceeds budget", Define(Items(""))[0], StringComparison.Ordinal);

        static string Items(string limit) =>
            $"{{type: array, {limit}items: {{type: string, maxLength: 1000, x-kubernetes-validations: [{{rule: \"self.matches('^a+$')\"}}]}}}}";
    }

    private static string[] Define(string property) => RuledResource.Define($"{{type: object, properties: {{x: {property}}}}}");
}
