using System.Reflection;
using System.Runtime.CompilerServices;

namespace Ballast.TestClusters.Tests;

/// <summary>What users can call in a package, one member a line. The tests of both packages compile this file.</summary>
internal static class PublicApi
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    /// <summary>With <c>UPDATE=1</c> it writes the file first.</summary>
    public static void AssertIsRecorded(Assembly package)
    {
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(root.FullName, "Ballast.slnx")))
            root = root.Parent!;
        var file = Path.Combine(root.FullName, "src", package.GetName().Name!, "PublicApi.txt");
        string[] lines = [.. package.GetExportedTypes().OrderBy(type => type.FullName, StringComparer.Ordinal).SelectMany(LinesOf)];
        if (Environment.GetEnvironmentVariable("UPDATE") == "1")
            File.WriteAllLines(file, lines);
        Assert.Equal(File.ReadAllLines(file), lines);
    }

    private static IEnumerable<string> LinesOf(Type type)
    {
        var kind =
            type.IsAbstract ? "static class"
            : type.GetMethod("<Clone>$") is null ? "class"
            : "record";
        var bases =
            type.BaseType == typeof(object)
                ? type.GetInterfaces()
                : [type.BaseType!, .. type.GetInterfaces().Except(type.BaseType!.GetInterfaces())];
        var members = type.GetMembers(Declared)
            .Where(m => !m.IsDefined(typeof(CompilerGeneratedAttribute)))
            .Select(LineOf)
            .OfType<string>();
        return
        [
            $"{kind} {type.FullName} : {string.Join(", ", bases.Select(NameOf).Order(StringComparer.Ordinal))}".TrimEnd(' ', ':'),
            .. members.Order(StringComparer.Ordinal).Select(line => "    " + line),
        ];
    }

    private static string? LineOf(MemberInfo member)
    {
        var nullability = new NullabilityInfoContext();
        return member switch
        {
            ConstructorInfo made => $"new({ParametersOf(made)})",
            MethodInfo { IsSpecialName: false } method =>
                $"{Static(method)}{method.Name}({ParametersOf(method)}) -> {Typed(nullability.Create(method.ReturnParameter))}",
            PropertyInfo property =>
                $"{Static(property.GetMethod!)}{property.Name} {{ get;{Setter(property)} }} -> {Typed(nullability.Create(property))}",
            FieldInfo field => $"{field.Name} -> {Typed(nullability.Create(field))}",
            EventInfo raised => $"event {raised.Name} -> {Typed(nullability.Create(raised))}",
            _ => null,
        };

        string ParametersOf(MethodBase method) =>
            string.Join(
                ", ",
                method
                    .GetParameters()
                    .Select(p => $"{Typed(nullability.Create(p))} {p.Name}{(p.HasDefaultValue ? $" = {p.DefaultValue ?? "default"}" : "")}")
            );
    }

    private static string Static(MethodInfo method) => method.IsStatic ? "static " : "";

    private static string Setter(PropertyInfo property) =>
        property.GetSetMethod() is not { } setter ? ""
        : setter.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit)) ? " init;"
        : " set;";

    private static string Typed(NullabilityInfo info) => NameOf(info.Type) + (info.ReadState == NullabilityState.Nullable ? "?" : "");

    private static string NameOf(Type type) =>
        type.Namespace?.Split('.') is ["Ballast", not "TestClusters", ..] ? throw new InvalidOperationException($"{type} is not API")
        : type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(NameOf))}>"
        : type.Name;
}
