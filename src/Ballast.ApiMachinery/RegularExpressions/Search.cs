using System.Buffers;
using System.Text;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.RegularExpressions;

/// <summary>
/// Pike's algorithm: all ways through a pattern ("threads") advance together, one character at a time. At most one thread is at each
/// instruction, so memory depends only on the pattern, and time is linear in the text.
/// </summary>
/// <remarks>
/// A tenant can choose both the pattern and the text, and neither of .NET's engines can be kept to a budget. One backtracks. The other does
/// its work while it compiles, where it cannot be cancelled: 100 patterns like <c>\pL{900}</c> take 16 s and 1.2 GB. RE2 itself counts no
/// steps either. The price is that there is no DFA, so a long text matches more slowly.
/// </remarks>
internal ref struct Search
{
    private const int StepsBetweenCharges = 1 << 16;
    private const int StepsToBegin = 16;

    private readonly Instruction[] _program;
    private readonly string _text;
    private readonly Span<int> _pending;
    private Threads _current;
    private Threads _next;

    private Search(Instruction[] program, string text, Span<int> memory)
    {
        var size = program.Length + 1;
        _program = program;
        _text = text;
        _current = new(memory, size);
        _next = new(memory[(3 * size)..], size);
        _pending = memory[(6 * size)..];
    }

    /// <summary>The leftmost match at or after <paramref name="from"/>; with <paramref name="anyMatch"/>, the first to end.</summary>
    public static (int Start, int End)? Find(Instruction[] program, string text, int from, bool anyMatch)
    {
        using var memory = MemoryPool<int>.Shared.Rent(7 * (program.Length + 1));
        return new Search(program, text, memory.Memory.Span).Run(from, anyMatch);
    }

    public static Rune CharacterAt(string text, int at) =>
        at < text.Length && Rune.TryGetRuneAt(text, at, out var character) ? character : Rune.ReplacementChar;

    private (int Start, int End)? Run(int from, bool anyMatch)
    {
        (int, int)? match = null;
        var isAnchored = _program is [{ Operation: Operation.TextStart }, ..];
        var steps = StepsToBegin;
        for (var at = from; at <= _text.Length && !(anyMatch && match is not null); )
        {
            if (match is null && (at == 0 || !isAnchored))
                Follow(0, at, start: at);
            if (_next.Count == 0)
                break;
            if ((steps += _next.Count + 1) >= StepsBetweenCharges)
            {
                CancellationScope.ChargeRegexSteps(steps);
                steps = 0;
            }
            var character = CharacterAt(_text, at);
            if (Advance(character, at) is { } start)
                match = (start, at);
            at += character.Utf16SequenceLength;
        }
        CancellationScope.ChargeRegexSteps(steps);
        return match;
    }

    /// <summary>Moves the threads over a character. If one has matched before it, returns its start and drops those behind it.</summary>
    private int? Advance(Rune character, int at)
    {
        var used = _current;
        _current = _next;
        _next = used with { Count = 0 };
        for (var i = 0; i < _current.Count; i++)
        {
            var (instruction, start) = _current[i];
            if (instruction == _program.Length)
                return start;
            if (at < _text.Length && _program[instruction].Characters?.Contains(character.Value) == true)
                Follow(instruction + 1, at + character.Utf16SequenceLength, start);
        }
        return null;
    }

    /// <summary>Adds a thread at every instruction that can be reached without reading, the preferred ones first.</summary>
    private void Follow(int first, int at, int start)
    {
        _pending[0] = first;
        for (var count = 1; count > 0; )
        {
            var index = _pending[--count];
            if (!_next.TryAdd(index, start) || index == _program.Length)
                continue;
            var (operation, offset, _) = _program[index];
            switch (operation)
            {
                case Operation.Read:
                    break;
                case Operation.Jump:
                    _pending[count++] = index + offset;
                    break;
                case Operation.ForkNext:
                    _pending[count++] = index + offset;
                    _pending[count++] = index + 1;
                    break;
                case Operation.ForkJump:
                    _pending[count++] = index + 1;
                    _pending[count++] = index + offset;
                    break;
                default:
                    if (Holds(operation, at))
                        _pending[count++] = index + 1;
                    break;
            }
        }
    }

    private readonly bool Holds(Operation assertion, int at) =>
        assertion switch
        {
            Operation.TextStart => at == 0,
            Operation.TextEnd => at == _text.Length,
            Operation.LineStart => at == 0 || _text[at - 1] == '\n',
            Operation.LineEnd => at == _text.Length || _text[at] == '\n',
            Operation.WordBoundary => IsInWord(at - 1) != IsInWord(at),
            _ => IsInWord(at - 1) == IsInWord(at),
        };

    private readonly bool IsInWord(int at) => (uint)at < _text.Length && (char.IsAsciiLetterOrDigit(_text[at]) || _text[at] == '_');

    /// <summary>In order of preference. It is a sparse set, so its memory never has to be cleared.</summary>
    private ref struct Threads(Span<int> memory, int size)
    {
        private readonly Span<int> _instructions = memory[..size];
        private readonly Span<int> _starts = memory.Slice(size, size);
        private readonly Span<int> _positions = memory.Slice(2 * size, size);

        public int Count { get; set; }

        public readonly (int Instruction, int Start) this[int position] => (_instructions[position], _starts[position]);

        public bool TryAdd(int instruction, int start)
        {
            var position = _positions[instruction];
            if ((uint)position < Count && _instructions[position] == instruction)
                return false;
            _instructions[Count] = instruction;
            _starts[Count] = start;
            _positions[instruction] = Count++;
            return true;
        }
    }
}
