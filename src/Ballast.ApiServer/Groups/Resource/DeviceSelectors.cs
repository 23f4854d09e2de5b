using System.Text;
using Ballast.ApiServer.Registry.Validation;
using Ballast.Cel;

namespace Ballast.ApiServer.Groups.Resource;

/// <summary>CEL device selectors. They are compiled when they are written, so that a mistake is told to its author.</summary>
internal static class DeviceSelectors
{
    private const int MaxSelectors = 32;
    private const int MaxExpressionBytes = 10 * 1024;

    public static void Check(Field selectors)
    {
        selectors.MaxItems(MaxSelectors);
        foreach (var selector in selectors.Items.Take(MaxSelectors))
        {
            var cel = selector["cel"];
            if (cel.IsPresent)
                CheckExpression(cel["expression"]);
            else
                cel.Missing();
        }
    }

    private static void CheckExpression(Field expression)
    {
        expression.MaxLength(MaxExpressionBytes);
        if (Encoding.UTF8.GetByteCount(expression.Text) > MaxExpressionBytes)
            return;
        var (program, problem) = CelDevices.Compile(expression.Text);
        if (program is null)
            expression.Invalid(problem);
        else if (program.EstimatedCost.Max > CelDevices.CostLimit)
            expression.Forbidden("too complex, exceeds cost limit");
    }
}
