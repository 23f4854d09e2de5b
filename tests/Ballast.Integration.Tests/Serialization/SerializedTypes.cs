using System.Reflection;
using System.Reflection.Emit;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Integration.Tests.Serialization;

/// <summary>Finds in an assembly's IL every type that it gives to a <see cref="JsonCodec"/>, also through other generic code.</summary>
internal sealed class SerializedTypes
{
    public const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    private static readonly Dictionary<short, OperandType> Operands = typeof(OpCodes)
        .GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value, code => code.OperandType);

    private readonly HashSet<MemberInfo> _seen = [];
    private readonly List<(Type Type, MemberInfo[] Callers)> _found = [];

    public static List<(Type Type, MemberInfo[] Callers)> In(Assembly assembly)
    {
        var search = new SerializedTypes();
        foreach (var type in assembly.GetTypes().Where(type => !type.ContainsGenericParameters))
            search.Visit(type, []);
        return search._found;
    }

    /// <summary>The methods and fields that it uses.</summary>
    public static IEnumerable<MemberInfo> UsedBy(MethodBase method) =>
        from token in TokensOf(method.GetMethodBody()?.GetILAsByteArray() ?? [])
        select method.Module.ResolveMember(
            token,
            method.DeclaringType!.GetGenericArguments(),
            method.IsGenericMethod ? method.GetGenericArguments() : null
        );

    private static bool IsOurs(MemberInfo member) => member.Module.Name.StartsWith("ballast", StringComparison.OrdinalIgnoreCase);

    private void Visit(Type type, MemberInfo[] callers)
    {
        if (!_seen.Add(type))
            return;
        Follow(type.BaseType, [.. callers, type]);
        foreach (var method in type.GetMembers(Declared).OfType<MethodBase>().Where(method => !method.ContainsGenericParameters))
            Visit(method, callers);
    }

    private void Visit(MethodBase method, MemberInfo[] callers)
    {
        if (!_seen.Add(method))
            return;
        callers = [.. callers, method];
        if (method.DeclaringType == typeof(JsonCodec) && method.Name == nameof(JsonCodec.TypeInfo))
            _found.Add((method.GetGenericArguments()[0], callers));
        foreach (var member in UsedBy(method))
            Follow(member, callers);
    }

    /// <summary>What is not generic is visited with its own assembly.</summary>
    private void Follow(MemberInfo? member, MemberInfo[] callers)
    {
        if (member is null || !IsOurs(member))
            return;
        if ((member as Type ?? member.DeclaringType) is { IsConstructedGenericType: true } type)
            Visit(type, callers);
        if (member is MethodBase { IsConstructedGenericMethod: true } method)
            Visit(method, callers);
    }

    private static IEnumerable<int> TokensOf(byte[] code)
    {
        for (var at = 0; at < code.Length; )
        {
            var operand = Operands[code[at++] is var first and not 0xfe ? first : unchecked((short)(0xfe00 | code[at++]))];
            if (operand is OperandType.InlineMethod or OperandType.InlineField)
                yield return BitConverter.ToInt32(code, at);
            at += operand switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + 4 * BitConverter.ToInt32(code, at),
                _ => 4,
            };
        }
    }
}
