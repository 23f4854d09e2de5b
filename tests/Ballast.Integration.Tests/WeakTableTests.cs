using System.Reflection;
using System.Runtime.CompilerServices;

namespace Ballast.Integration.Tests;

/// <summary>
/// A value of a <see cref="ConditionalWeakTable{TKey, TValue}"/> that refers to the table's owner keeps it alive for as long as any key
/// lives. This follows the declared types of fields, so it does not see what a delegate or an <c>object</c> holds.
/// </summary>
[Trait("Shares", "NoCluster")]
public sealed class WeakTableTests
{
    private const BindingFlags InstanceFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    [Fact]
    public void No_value_refers_to_the_owner_of_its_table()
    {
        var tables = Directory
            .GetFiles(AppContext.BaseDirectory, "Ballast.*.dll")
            .SelectMany(file => Assembly.Load(AssemblyName.GetAssemblyName(file)).GetTypes())
            .SelectMany(type => type.GetFields(InstanceFields))
            .Where(field => field.FieldType.Name == typeof(ConditionalWeakTable<,>).Name)
            .ToList();

        Assert.NotEmpty(tables);
        Assert.Empty(
            from table in tables
            where Reaches(table.FieldType.GenericTypeArguments[1], table.DeclaringType!, [])
            select $"{table.DeclaringType!.Name}.{table.Name}"
        );
    }

    private static bool Reaches(Type type, Type owner, HashSet<Type> seen) =>
        seen.Add(type) && ((IsOurs(type) && type.IsAssignableFrom(owner)) || PartsOf(type).Any(part => Reaches(part, owner, seen)));

    private static IEnumerable<Type> PartsOf(Type type) =>
        type.HasElementType ? [type.GetElementType()!]
        : IsOurs(type) ? [type.BaseType ?? type, .. type.GetFields(InstanceFields).Select(field => field.FieldType)]
        : type.GenericTypeArguments;

    private static bool IsOurs(Type type) => type.Namespace?.StartsWith("Ballast", StringComparison.Ordinal) == true;
}
