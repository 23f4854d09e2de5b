using System.Globalization;
using System.Text;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.RegularExpressions;

/// <summary>Compiles a regular expression in RE2's syntax. Groups capture nothing, because no caller asks for them.</summary>
internal sealed class Re2
{
    private const int MaxLength = 10_000;
    private const int MaxDepth = 250;
    private const int MaxRepeat = 1000;
    private const int MaxCountLength = 24;

    // Atoms, with all repetitions written out. Each character of a text may take that many steps.
    private const int MaxSize = 10_000;

    // What compiling costs, in the steps of a search.
    private const int CostOfCharacter = 30;
    private const int CostOfRange = 10;
    private const int CostOfInstruction = 4;
    private const int MaxCost = 1_000_000;

    private readonly string _pattern;
    private readonly List<Instruction> _program = [];
    private int _cost;
    private int _size;
    private int _at;
    private int _depth;
    private Flags _flags;

    private Re2(string pattern) => _pattern = pattern;

    [Flags]
    private enum Flags
    {
        None = 0,
        IgnoreCase = 1,
        Multiline = 2,
        DotAll = 4,
        Lazy = 8,
    }

    private char Current => _at < _pattern.Length ? _pattern[_at] : '\0';

    private bool AtEnd => _at >= _pattern.Length;

    /// <exception cref="FormatException">The pattern is invalid, in upstream's wording.</exception>
    public static Pattern Compile(string pattern)
    {
        if (pattern.Length > MaxLength)
            throw new FormatException("expression too large");
        var reader = new Re2(pattern);
        reader.Charge(CostOfCharacter * (pattern.Length + 1));
        reader.ReadAlternatives();
        return reader.AtEnd ? new([.. reader._program], reader._cost) : throw new FormatException($"unexpected ): `{pattern}`");
    }

    /// <summary>Returns how often the innermost part is repeated at most: nested repetitions multiply.</summary>
    private int ReadAlternatives()
    {
        if (++_depth > MaxDepth)
            throw new FormatException("expression nests too deeply");
        var repeats = 1;
        var start = _program.Count;
        var exits = new List<int>();
        while (!AtEnd && Current != ')')
        {
            if (Current != '|')
            {
                repeats = Math.Max(repeats, ReadRepeated());
                continue;
            }
            _at++;
            Charge(_program.Count - start);
            _program.Insert(start, new(Operation.ForkNext, _program.Count - start + 2));
            exits.Add(_program.Count);
            _program.Add(new(Operation.Jump));
            start = _program.Count;
        }
        foreach (var exit in exits)
            _program[exit] = new(Operation.Jump, _program.Count - exit);
        _depth--;
        return repeats;
    }

    private int ReadRepeated()
    {
        var start = _program.Count;
        var sizeBefore = _size++;
        var isGroup = Current == '(';
        if (IsRepetition(_at, out _, out _, out var misplaced))
            throw new FormatException($"missing argument to repetition operator: `{_pattern[_at..misplaced]}`");
        var repeats = 1;
        if (isGroup)
            repeats = ReadGroup();
        else
            ReadAtom();
        var operatorStart = _at;
        if (!IsRepetition(_at, out var min, out var max, out var end))
            return repeats;
        var times = Math.Max(min, max ?? 1);
        if (times > MaxRepeat || (max is { } limit && min > limit) || (long)repeats * Math.Max(1, times) > MaxRepeat)
            throw new FormatException($"invalid repeat count: `{_pattern[_at..end]}`");
        _size = sizeBefore + ((_size - sizeBefore) * Math.Max(1, times));
        if (_size > MaxSize)
            throw new FormatException("expression too large");
        _at = end;
        var isLazy = _flags.HasFlag(Flags.Lazy);
        if (Current == '?')
        {
            isLazy = !isLazy;
            _at++;
        }
        if (IsRepetition(_at, out _, out _, out var next))
            throw new FormatException($"invalid nested repetition operator: `{_pattern[operatorStart..next]}`");
        // "\Qab\E*" repeats only the last character.
        Repeat(isGroup ? start : Math.Max(start, _program.Count - 1), min, max, isLazy);
        return repeats * Math.Max(1, times);
    }

    /// <summary>Repeats the instructions from <paramref name="start"/> on: <c>x{1,3}</c> is <c>x(x(x)?)?</c>.</summary>
    private void Repeat(int start, int min, int? max, bool isLazy)
    {
        var length = _program.Count - start;
        var copies = max ?? Math.Max(1, min);
        Charge(CostOfInstruction * (length + 1L) * (copies + 1));
        var (enter, again) = isLazy ? (Operation.ForkJump, Operation.ForkNext) : (Operation.ForkNext, Operation.ForkJump);
        var end = start + (copies * length) + (copies - min) + (max is null ? 1 : 0);
        var body = _program[start..];
        _program.RemoveRange(start, length);
        for (var i = 0; i < copies; i++)
        {
            if (i >= min)
                _program.Add(new(enter, end - _program.Count));
            _program.AddRange(body);
        }
        if (max is null)
            _program.Add(new(again, -length));
    }

    private bool IsRepetition(int at, out int min, out int? max, out int end)
    {
        min = 0;
        max = null;
        end = at + 1;
        switch (at < _pattern.Length ? _pattern[at] : '\0')
        {
            case '*':
                return true;
            case '+':
                min = 1;
                return true;
            case '?':
                max = 1;
                return true;
            case '{':
                // "{,2}" and "{x" are ordinary text.
                var close = _pattern.IndexOf('}', at, Math.Min(MaxCountLength, _pattern.Length - at));
                if (close < 0)
                    return false;
                var parts = _pattern[(at + 1)..close].Split(',');
                end = close + 1;
                if (parts.Length > 2 || !TryReadCount(parts[0], out min))
                    return false;
                if (parts.Length == 1)
                    max = min;
                else if (parts[1].Length > 0)
                {
                    if (!TryReadCount(parts[1], out var most))
                        return false;
                    max = most;
                }
                return true;
            default:
                return false;
        }
    }

    private static bool TryReadCount(string text, out int count)
    {
        count = MaxRepeat + 1;
        return text.Length > 0
            && text.All(char.IsAsciiDigit)
            && (text.Length > 6 || int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count));
    }

    private void ReadAtom()
    {
        var isMultiline = _flags.HasFlag(Flags.Multiline);
        if (TryRead("^"))
            _program.Add(new(isMultiline ? Operation.LineStart : Operation.TextStart));
        else if (TryRead("$"))
            _program.Add(new(isMultiline ? Operation.LineEnd : Operation.TextEnd));
        else if (TryRead("."))
            Write(_flags.HasFlag(Flags.DotAll) ? CharacterSet.All : CharacterSet.AllButNewline);
        else if (Current == '[')
            Write(ReadClass());
        else if (Current == '\\')
            ReadEscape();
        else
            WriteLiteral(ReadCharacter());
    }

    private bool TryRead(string text)
    {
        if (!_pattern.AsSpan(_at).StartsWith(text))
            return false;
        _at += text.Length;
        return true;
    }

    private int ReadGroup()
    {
        var outer = _flags;
        var start = _at++;
        // "(?i)" holds to the end of the group around it.
        if (Current == '?' && !ReadGroupKind(start))
            return 1;
        var repeats = ReadAlternatives();
        if (AtEnd)
            throw new FormatException($"missing closing ): `{_pattern}`");
        _at++;
        _flags = outer;
        return repeats;
    }

    /// <summary>False if the group only sets flags.</summary>
    private bool ReadGroupKind(int start)
    {
        _at++;
        if (Current == 'P' && _at + 1 < _pattern.Length && _pattern[_at + 1] == '<')
            _at++;
        if (Current == '<' && _at + 1 < _pattern.Length && _pattern[_at + 1] is not ('=' or '!'))
        {
            var end = _pattern.IndexOf('>', _at);
            if (end < 0 || end == _at + 1 || !_pattern[(_at + 1)..end].All(c => char.IsAsciiLetterOrDigit(c) || c == '_'))
                throw new FormatException($"invalid named capture: `{_pattern[start..(end < 0 ? _pattern.Length : end + 1)]}`");
            _at = end + 1;
            return true;
        }
        var isSet = true;
        for (; !AtEnd; _at++)
            switch (Current)
            {
                case 'i':
                    Set(Flags.IgnoreCase, isSet);
                    break;
                case 'm':
                    Set(Flags.Multiline, isSet);
                    break;
                case 's':
                    Set(Flags.DotAll, isSet);
                    break;
                case 'U':
                    Set(Flags.Lazy, isSet);
                    break;
                case '-' when isSet:
                    isSet = false;
                    break;
                case ':' or ')':
                    return _pattern[_at++] == ':';
                default:
                    throw new FormatException($"invalid or unsupported Perl syntax: `{_pattern[start..(_at + 1)]}`");
            }
        throw new FormatException($"missing closing ): `{_pattern}`");
    }

    private void Set(Flags flag, bool isSet) => _flags = isSet ? _flags | flag : _flags & ~flag;

    private void ReadEscape()
    {
        if (TryRead(@"\A"))
            _program.Add(new(Operation.TextStart));
        else if (TryRead(@"\z"))
            _program.Add(new(Operation.TextEnd));
        else if (TryRead(@"\b"))
            _program.Add(new(Operation.WordBoundary));
        else if (TryRead(@"\B"))
            _program.Add(new(Operation.NoWordBoundary));
        else if (TryRead(@"\Q"))
            while (!AtEnd && !TryRead(@"\E"))
                WriteLiteral(ReadCharacter());
        else if (TryReadNamedClass() is { } set)
            Write(set);
        else
            WriteLiteral(ReadEscapedCharacter());
    }

    /// <summary><c>\d</c>, <c>\pL</c> and their like; null if there is none here.</summary>
    private CharacterSet? TryReadNamedClass()
    {
        if (Current != '\\' || _at + 1 >= _pattern.Length)
            return null;
        var letter = _pattern[_at + 1];
        if (CharacterSet.Perl(char.ToLowerInvariant(letter)) is { } perl)
        {
            _at += 2;
            return Cased(perl, char.IsAsciiLetterUpper(letter));
        }
        if (letter is not ('p' or 'P'))
            return null;
        var start = _at;
        _at += 2;
        var name = Current.ToString();
        if (Current == '{')
        {
            var end = _pattern.IndexOf('}', _at);
            if (end < 0)
                throw new FormatException($"invalid character class range: `{_pattern[start..]}`");
            name = _pattern[(_at + 1)..end];
            _at = end;
        }
        _at = Math.Min(_at + 1, _pattern.Length);
        var isNegated = letter == 'P' ^ name.StartsWith('^');
        if (CharacterSet.Category(name.TrimStart('^')) is not { } category)
            throw new FormatException($"invalid character class range: `{_pattern[start.._at]}`");
        return Cased(category, isNegated);
    }

    private CharacterSet ReadClass()
    {
        var start = _at++;
        var isNegated = Current == '^';
        if (isNegated)
            _at++;
        var parts = new List<CharacterSet>();
        while (Current != ']' || parts.Count == 0)
        {
            if (AtEnd)
                throw new FormatException($"missing closing ]: `{_pattern[start..]}`");
            parts.Add(TryReadPosixClass() ?? TryReadNamedClass() ?? Cased(ReadRange()));
        }
        _at++;
        var set = CharacterSet.Union(parts);
        return isNegated ? CharacterSet.All.Except(set) : set;
    }

    private CharacterSet? TryReadPosixClass()
    {
        if (!_pattern.AsSpan(_at).StartsWith("[:"))
            return null;
        var end = _pattern.IndexOf(":]", _at + 2, StringComparison.Ordinal);
        if (end < 0)
            return null;
        var name = _pattern[(_at + 2)..end];
        if (CharacterSet.Posix(name.TrimStart('^')) is not { } set)
            throw new FormatException($"invalid character class range: `{_pattern[_at..(end + 2)]}`");
        _at = end + 2;
        return Cased(set, name.StartsWith('^'));
    }

    private CharacterSet ReadRange()
    {
        var start = _at;
        var first = Current == '\\' ? ReadEscapedCharacter() : ReadCharacter();
        if (Current != '-' || _at + 1 >= _pattern.Length || _pattern[_at + 1] == ']')
            return CharacterSet.Of(first, first);
        _at++;
        var last = Current == '\\' ? ReadEscapedCharacter() : ReadCharacter();
        return last >= first
            ? CharacterSet.Of(first, last)
            : throw new FormatException($"invalid character class range: `{_pattern[start.._at]}`");
    }

    private int ReadCharacter()
    {
        var character = Rune.TryGetRuneAt(_pattern, _at, out var rune) ? rune : throw new FormatException("invalid UTF-8");
        _at += character.Utf16SequenceLength;
        return character.Value;
    }

    private int ReadEscapedCharacter()
    {
        var start = _at++;
        if (AtEnd)
            throw new FormatException("trailing backslash at end of expression: ``");
        var letter = ReadCharacter();
        var simple = letter < 128 ? "afnrtv".IndexOf((char)letter, StringComparison.Ordinal) : -1;
        if (simple >= 0)
            return "\a\f\n\r\t\v"[simple];
        if (letter < 128 && !char.IsAsciiLetterOrDigit((char)letter))
            return letter;
        if (letter == 'x')
        {
            var isBraced = Current == '{';
            var end = isBraced ? _pattern.IndexOf('}', _at) : Math.Min(_at + 2, _pattern.Length);
            var digits = end < 0 ? "" : _pattern[(isBraced ? _at + 1 : _at)..end];
            if (
                int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code)
                && Rune.IsValid(code)
                && digits.Length >= (isBraced ? 1 : 2)
            )
            {
                _at = isBraced ? end + 1 : end;
                return code;
            }
        }
        // "\1" is a backreference, which RE2 does not support; "\01" and "\123" are characters.
        if (letter is >= '0' and <= '7' && (letter == '0' || Current is >= '0' and <= '7'))
        {
            var code = letter - '0';
            for (var i = 0; i < 2 && Current is >= '0' and <= '7'; i++)
                code = code * 8 + _pattern[_at++] - '0';
            return code;
        }
        throw new FormatException($"invalid escape sequence: `{_pattern[start.._at]}`");
    }

    private void WriteLiteral(int character) => Write(Cased(CharacterSet.Of(character, character)));

    private void Write(CharacterSet set) => _program.Add(new(Operation.Read, Characters: set));

    /// <summary>Other cases are added before negation: <c>(?i)[^a]</c> does not match <c>A</c>.</summary>
    private CharacterSet Cased(CharacterSet set, bool isNegated = false)
    {
        Charge(CostOfRange * set.RangeCount);
        if (_flags.HasFlag(Flags.IgnoreCase))
        {
            CharacterSet[] cases = [.. set.Cases()];
            Charge(CostOfRange * 2 * cases.Length);
            set = CharacterSet.Union(cases.Append(set));
        }
        return isNegated ? CharacterSet.All.Except(set) : set;
    }

    private void Charge(long steps)
    {
        if (_cost + steps > MaxCost)
            throw new FormatException("expression too large");
        _cost += (int)steps;
        CancellationScope.ChargeRegexSteps((int)steps);
    }
}
