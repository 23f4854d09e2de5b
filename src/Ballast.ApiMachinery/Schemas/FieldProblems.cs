namespace Ballast.ApiMachinery.Schemas;

/// <summary>
/// Messages about fields that a client should not have sent: no more than upstream names, and no more text than anyone reads. A body can
/// have a problem in every field, and a path to each that is as long as the body.
/// </summary>
public sealed class FieldProblems
{
    public const int MaxCount = 100;
    private const int MaxText = 64 * 1024;
    private readonly List<string> _sentences = [];
    private int _text;

    public IReadOnlyList<string> Sentences => _sentences;

    /// <param name="sentence">Made only if there is room for it.</param>
    public void Add(Func<string> sentence)
    {
        if (_sentences.Count == MaxCount || _text > MaxText)
            return;
        _sentences.Add(sentence());
        _text += _sentences[^1].Length;
    }
}
