using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.RegularExpressions;
using Ballast.Cel.Libraries;
using Ballast.Cel.Syntax;
using Ballast.Cel.Values;

namespace Ballast.Cel.Checking;

/// <summary>Infers the type of each subexpression, resolves names and calls, and reports type errors.</summary>
internal sealed class Checker
{
    private const int MaxTypeSize = 1000;

    private readonly CelEnvironment _environment;
    private readonly Source _source;
    private readonly Scope _scope;
    private readonly Unifier _types = new();
    private readonly List<Expression> _checked = [];

    /// <summary>The arguments of <c>format</c>, which may be of any types.</summary>
    private Expression? _formatted;

    private Checker(CelEnvironment environment, Source source)
    {
        _environment = environment;
        _source = source;
        _scope = new(environment);
    }

    public static void Check(CelEnvironment environment, Source source, Expression expression)
    {
        var checker = new Checker(environment, source);
        checker.Visit(expression);
        foreach (var part in checker._checked)
            part.Type = checker._types.Substitute(part.Type!, isFinal: true);
    }

    private CelType Visit(Expression expression)
    {
        var type = expression switch
        {
            Literal literal => literal.Value.Type,
            Identifier identifier => VisitIdentifier(identifier),
            Selection selection => VisitSelection(selection),
            Call call => VisitCall(call),
            ListLiteral list => VisitList(list),
            MapLiteral map => VisitMap(map),
            ObjectLiteral literal => VisitObject(literal),
            Comprehension loop => VisitComprehension(loop),
            Binding binding => VisitBinding(binding),
            _ => throw new ArgumentException($"unknown expression {expression.GetType().Name}", nameof(expression)),
        };
        if (type.Size > MaxTypeSize)
        {
            Report(expression, "the type of the expression is too complex");
            type = CelType.Error;
        }
        expression.Type = type;
        _checked.Add(expression);
        return type;
    }

    private CelType VisitIdentifier(Identifier identifier)
    {
        identifier.Declaration = _scope.Find(identifier.Name);
        return identifier.Declaration?.Type ?? Undeclared(identifier, identifier.Name);
    }

    private CelType VisitSelection(Selection selection)
    {
        if (!selection.IsTest && QualifiedName(selection) is { } name && _scope.Find(name) is { } found)
        {
            selection.Declaration = found;
            return found.Type;
        }
        var type = SelectField(selection, selection.Operand, selection.Field, isOptional: false);
        return selection.IsTest ? CelType.Bool : type;
    }

    private CelType SelectField(Expression expression, Expression operand, string field, bool isOptional)
    {
        var type = _types.Substitute(Visit(operand));
        var target = type.IsOptional ? type.Parameters[0] : type;
        CelType result;
        switch (target.Kind)
        {
            case CelKind.Map:
                result = target.Parameters[1];
                break;
            case CelKind.Object:
                if (!target.Fields.TryGetValue(field, out var known))
                    Report(expression, $"undefined field '{field}'");
                result = known ?? CelType.Error;
                break;
            case CelKind.TypeParameter:
                _types.IsAssignable(CelType.Dyn, target);
                result = CelType.Dyn;
                break;
            default:
                if (!target.IsDynOrError)
                    Report(expression, $"type '{target}' does not support field selection");
                result = CelType.Dyn;
                break;
        }
        return type.IsOptional || isOptional ? CelType.Optional(result) : result;
    }

    private CelType VisitCall(Call call)
    {
        if (call.Function == Operators.OptionalSelect)
        {
            Visit(call.Arguments[1]);
            var field = ((Literal)call.Arguments[1]).Value.AsString;
            return SelectField(call, call.Arguments[0], field, isOptional: true);
        }
        foreach (var argument in call.Arguments)
        {
            _formatted = call.Function == "format" ? argument : null;
            Visit(argument);
        }
        if (call.Target is { } target && QualifiedName(target) is { } name && _scope.FindFunction($"{name}.{call.Function}") is { } global)
        {
            call.Function = global[0].Function;
            call.Target = null;
            return Resolve(call, global);
        }
        if (call.Target is not null)
            Visit(call.Target);
        return _scope.FindFunction(call.Function) is { } overloads ? Resolve(call, overloads) : Undeclared(call, call.Function);
    }

    private CelType Resolve(Call call, IReadOnlyList<Overload> overloads)
    {
        List<CelType> arguments = [.. call.Arguments.Select(a => a.Type!)];
        if (call.Target is not null)
            arguments.Insert(0, call.Target.Type!);
        if (call.Function is Operators.And or Operators.Or)
        {
            call.Overloads = overloads;
            foreach (var argument in call.Arguments)
                Require(argument, CelType.Bool);
            return CelType.Bool;
        }
        CelType? result = null;
        var matching = new List<Overload>();
        foreach (var overload in overloads)
        {
            if (overload.IsMember != call.Target is not null || !IsCallable(overload, arguments, out var type))
                continue;
            matching.Add(overload);
            result = result is null || result.Equals(type) ? type : CelType.Dyn;
        }
        if (result is null)
        {
            var types = arguments.Select(a => _types.Substitute(a, isFinal: true).ToString()).ToList();
            var signature = call.Target is null ? $"({string.Join(", ", types)})" : $"{types[0]}.({string.Join(", ", types.Skip(1))})";
            Report(call, $"found no matching overload for '{call.Function}' applied to '{signature}'");
            return CelType.Error;
        }
        call.Overloads = matching;
        if (call.Arguments is [.., Literal { Value: { Kind: CelKind.String } text } literal] && !IsUsable(call.Function, text.AsString))
            Report(literal, $"invalid {call.Function} argument");
        return result;
    }

    /// <summary>Rejects at compile time anything that is certain to fail.</summary>
    private static bool IsUsable(string function, string text) =>
        function switch
        {
            "duration" => Durations.Parse(text) is not null,
            "timestamp" => Times.ParseTimestamp(text) is not null,
            "matches" or "find" or "findAll" => Patterns.TryGet(text, out _, out _),
            _ => true,
        };

    private bool IsCallable(Overload overload, List<CelType> arguments, out CelType result)
    {
        var parameters = overload.Parameters;
        result = overload.Result;
        if (overload.TypeParameters.Length > 0)
        {
            var fresh = overload.TypeParameters.ToDictionary(p => p, _ => _types.NewParameter());
            parameters = [.. parameters.Select(p => Rename(p, fresh))];
            result = Rename(result, fresh);
        }
        if (!_types.IsAssignable(arguments, parameters))
            return false;
        result = _types.Substitute(result);
        return true;
    }

    private static CelType Rename(CelType type, Dictionary<string, CelType> names) =>
        !type.HasTypeParameters ? type
        : type.Kind == CelKind.TypeParameter ? names[type.Name]
        : type.With([.. type.Parameters.Select(p => Rename(p, names))]);

    private CelType VisitList(ListLiteral list)
    {
        CelType? element = null;
        var isUniform = list != _formatted;
        foreach (var (value, isOptional) in list.Elements)
            element = Join(value, element, VisitOptional(value, isOptional), isUniform);
        return CelType.List(element ?? _types.NewParameter());
    }

    private CelType VisitMap(MapLiteral map)
    {
        CelType? key = null;
        CelType? value = null;
        foreach (var entry in map.Entries)
        {
            key = Join(entry.Key, key, Visit(entry.Key));
            value = Join(entry.Value, value, VisitOptional(entry.Value, entry.IsOptional));
        }
        return CelType.Map(key ?? _types.NewParameter(), value ?? _types.NewParameter());
    }

    private CelType VisitOptional(Expression expression, bool isOptional)
    {
        var type = Visit(expression);
        if (!isOptional)
            return type;
        var known = _types.Substitute(type);
        if (known.IsOptional)
            return known.Parameters[0];
        if (!known.IsDynOrError)
            Report(expression, $"expected type 'optional_type({known})' but found '{known}'");
        return known;
    }

    private CelType Join(Expression expression, CelType? before, CelType type, bool isUniform = true)
    {
        if (before is null)
            return type;
        if (_types.IsAssignable(before, type))
            return Unifier.MostGeneral(before, type);
        if (!isUniform || !_environment.HasUniformLiterals)
            return CelType.Dyn;
        Mismatch(expression, before, type);
        return CelType.Error;
    }

    private CelType VisitObject(ObjectLiteral literal)
    {
        literal.Declared = _scope.FindObjectType(literal.TypeName);
        var type = literal.Declared?.Type;
        if (type is null)
        {
            if (_scope.Find(literal.TypeName) is { } other)
                Report(literal, $"'{(other.Constant is { Kind: CelKind.Type } named ? named.AsType : other.Type)}' is not a message type");
            else
                Undeclared(literal, literal.TypeName);
        }
        foreach (var field in literal.Fields)
        {
            var given = VisitOptional(field.Value, field.IsOptional);
            if (type is null || literal.Declared!.IsOpen)
                continue;
            if (!type.Fields.TryGetValue(field.Name, out var wanted))
                _source.Report(field.Position, $"undefined field '{field.Name}'");
            else if (!_types.IsAssignable(wanted, given))
                _source.Report(
                    field.Position,
                    $"expected type of field '{field.Name}' is '{wanted}' but provided type is '{_types.Substitute(given, isFinal: true)}'"
                );
        }
        return type ?? CelType.Error;
    }

    private CelType VisitComprehension(Comprehension loop)
    {
        var range = _types.Substitute(Visit(loop.Range));
        var accumulator = Visit(loop.Start);
        var (first, second) = range.Kind switch
        {
            CelKind.List => loop.SecondVariable is null ? (range.Parameters[0], null) : (CelType.Int, range.Parameters[0]),
            CelKind.Map => (range.Parameters[0], range.Parameters[1]),
            CelKind.Dyn or CelKind.Error or CelKind.TypeParameter => (CelType.Dyn, CelType.Dyn),
            _ => (CelType.Error, CelType.Error),
        };
        if (range.Kind == CelKind.TypeParameter)
            _types.IsAssignable(CelType.Dyn, range);
        if (range.Kind is not (CelKind.List or CelKind.Map or CelKind.Dyn or CelKind.Error or CelKind.TypeParameter))
            Report(loop.Range, $"expression of type '{range}' cannot be range of a comprehension (must be list, map, or dynamic)");
        var outside = _scope.Depth;
        _scope.Enter(loop.AccumulatorDeclaration = new(loop.Accumulator, accumulator));
        var inside = _scope.Depth;
        _scope.Enter(loop.VariableDeclaration = new(loop.Variable, first));
        if (loop.SecondVariable is not null)
            _scope.Enter(loop.SecondVariableDeclaration = new(loop.SecondVariable, second!));
        Visit(loop.Condition);
        Require(loop.Condition, CelType.Bool);
        Visit(loop.Step);
        Require(loop.Step, accumulator);
        _scope.Leave(inside);
        var result = Visit(loop.Result);
        _scope.Leave(outside);
        return _types.Substitute(result);
    }

    private CelType VisitBinding(Binding binding)
    {
        var depth = _scope.Depth;
        binding.Declaration = new(binding.Name, Visit(binding.Value));
        _scope.Enter(binding.Declaration);
        var result = Visit(binding.Body);
        _scope.Leave(depth);
        return result;
    }

    /// <summary><c>a.b.c</c> as one name; null if it starts with something else, or with the variable of a loop.</summary>
    private string? QualifiedName(Expression expression)
    {
        var fields = new Stack<string>();
        while (expression is Selection { IsTest: false } selection)
        {
            fields.Push(selection.Field);
            expression = selection.Operand;
        }
        if (expression is not Identifier root || _scope.IsLocal(root.Name))
            return null;
        return fields.Count == 0 ? root.Name : $"{root.Name}.{string.Join('.', fields)}";
    }

    private void Require(Expression expression, CelType wanted)
    {
        if (!_types.IsAssignable(wanted, expression.Type!))
            Mismatch(expression, wanted, expression.Type!);
    }

    private void Mismatch(Expression expression, CelType wanted, CelType found) =>
        Report(
            expression,
            $"expected type '{_types.Substitute(wanted, isFinal: true)}' but found '{_types.Substitute(found, isFinal: true)}'"
        );

    private CelType Undeclared(Expression expression, string name)
    {
        Report(expression, $"undeclared reference to '{name}' (in container '{_environment.Container}')");
        return CelType.Error;
    }

    private void Report(Expression expression, string message) => _source.Report(expression.Position, message);
}
