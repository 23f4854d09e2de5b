namespace Ballast.Cel.Tests.Evaluation;

/// <summary>The language itself. <c>eng/cel-conformance</c> runs the public tests, which go much further.</summary>
public sealed class LanguageTests
{
    [Theory]
    [InlineData("7 / 2 == 3 && -7 % 3 == -1 && 2 + 3 * 4 - 1 == 13")]
    [InlineData("(1 / 0 > 0) || true")]
    [InlineData("!(false && 1 / 0 > 0)")]
    [InlineData("[0, 1].exists(x, 1 / x == 1)")]
    [InlineData("!['a', 'b'].all(x, x == 'a')")]
    [InlineData("[3, 4, 3].exists_one(x, x == 4) && ![3, 4, 3].exists_one(x, x == 3)")]
    [InlineData("[1, 2, 3].filter(x, x > 1).map(y, y * y) == [4, 9]")]
    [InlineData("[1, 2, 3].map(x, x > 1, x + 1) == [3, 4]")]
    [InlineData("[[1, 2], [3]].map(l, l.map(x, x + l.size())) == [[3, 4], [4]]")]
    [InlineData("{'a': 1}.all(k, k == 'a') && 'a' in {'a': 1} && !('b' in {'a': 1})")]
    [InlineData("{'a': 1, 'b': 2}.exists(k, v, k == 'b' && v == 2)")]
    [InlineData("['x', 'y'].transformMap(i, v, v + string(i)) == {0: 'x0', 1: 'y1'}")]
    [InlineData("{'a': 1}.transformMapEntry(k, v, {v: k}) == {1: 'a'}")]
    [InlineData("dyn(1) == 1.0 && dyn(1u) == 1 && {1: 'a'}[dyn(1.0)] == 'a'")]
    [InlineData("has({'a': null}.a) && !has({'a': 1}.b)")]
    [InlineData("!has(dyn(null).a) && !has(dyn(1).a) && dyn(null).?a.b.orValue(true)")]
    [InlineData("size('🐈‍⬛') == 3 && '🐈'.size() == 1 && b'🐈'.size() == 4")]
    [InlineData("'a' < 'b' && 'a' < 'aa' && '\\uffff' < '🐈'")]
    [InlineData("type(1) == int && type([1]) == list && type(type(1)) == type")]
    [InlineData("string(1e6) == '1e+06' && string(0.5) == '0.5' && string(123456.789) == '123456.789'")]
    [InlineData("timestamp('2026-03-29T00:30:00Z').getHours('Europe/Berlin') == 1")]
    [InlineData("timestamp('2026-03-29T01:30:00Z').getHours('Europe/Berlin') == 3")]
    [InlineData("duration('1h30m').getMinutes() == 90 && string(duration('1500ms')) == '1.5s'")]
    public void Holds(string expression) => Expressions.AssertTrue(expression);

    [Theory]
    [InlineData("1 / 0", "division by zero")]
    [InlineData("9223372036854775807 + 1", "integer overflow")]
    [InlineData("0u - 1u", "unsigned integer overflow")]
    [InlineData("[1][1]", "index out of bounds: 1")]
    [InlineData("{'a': 1}['b']", "no such key: b")]
    [InlineData("{'a': 1}.b", "no such key: b")]
    [InlineData("dyn(1) + dyn('a')", "no such overload")]
    [InlineData("[1, 2].transformMapEntry(i, v, {'a': v})", "insert failed: key a already exists")]
    public void Fails_in_upstreams_words(string expression, string message)
    {
        var value = Expressions.Evaluate(expression);
        Assert.True(value.IsError, $"is {value}");
        Assert.Equal(message, value.AsError);
    }

    [Theory]
    [InlineData("{'a': {'b': 1}}.?a.?b.orValue(0) == 1")]
    [InlineData("{'a': {'b': 1}}.?x.b.orValue(7) == 7")]
    [InlineData("[1, 2][?5].hasValue() == false && [1, 2][?1].value() == 2")]
    [InlineData("[?optional.none(), ?optional.of(2)] == [2]")]
    [InlineData("{?'a': optional.none(), 'b': 1} == {'b': 1}")]
    [InlineData("optional.of(2).optMap(x, x * 2).value() == 4")]
    [InlineData("!optional.none().optMap(x, x).hasValue()")]
    [InlineData("optional.of([1]).optFlatMap(l, l[?3]).or(optional.of(9)).value() == 9")]
    [InlineData("!optional.ofNonZeroValue('').hasValue() && [optional.of(1), optional.none()].unwrapOpt() == [1]")]
    [InlineData("[1, 2, 3].first().value() == 1 && [1, 2, 3].last().value() == 3 && !dyn([]).first().hasValue()")]
    public void Optional_values_may_be_absent(string expression) => Expressions.AssertTrue(expression);

    [Fact]
    public void A_missing_variable_matters_where_it_is_needed()
    {
        var program = CelEnvironment.Kubernetes.With("a", CelType.Bool).With("b", CelType.Bool).Compile("a || b");
        var variables = new Dictionary<string, CelValue> { ["a"] = CelValue.True };
        Assert.Equal(CelValue.True, program.Evaluate(variables).Value);
        variables["a"] = CelValue.False;
        Assert.Equal("no such attribute(s): b", program.Evaluate(variables).Value.AsError);
    }

    [Fact]
    public void Many_evaluations_at_once_do_not_disturb_each_other()
    {
        var program = CelEnvironment.Kubernetes.With("n", CelType.Int).Compile("lists.range(50).map(x, x + n).sum() - 50 * n");
        Parallel.For(0L, 200, n =>
            Assert.Equal(CelValue.Of(1225L), program.Evaluate(new Dictionary<string, CelValue> { ["n"] = CelValue.Of(n) }).Value)
        );
    }
}
