namespace Ballast.Cel.Evaluation;

/// <summary>A part of a compiled expression. Errors are values, which <c>||</c>, <c>&amp;&amp;</c> and loops may absorb.</summary>
internal abstract class Node
{
    protected static CelValue NoSuchOverload { get; } = CelValue.Error("no such overload");

    public abstract CelValue Evaluate(Run run);
}

internal sealed class ConstantNode(CelValue value) : Node
{
    public CelValue Value => value;

    public override CelValue Evaluate(Run run) => value;
}

internal sealed class VariableNode(int slot) : Node
{
    public override CelValue Evaluate(Run run)
    {
        run.Charge(1);
        return run.Slots[slot];
    }
}

internal sealed class BindingNode(int slot, Node value, Node body) : Node
{
    public override CelValue Evaluate(Run run)
    {
        run.Slots[slot] = value.Evaluate(run);
        return body.Evaluate(run);
    }
}
