using System.Text.Json;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Protobuf;

/// <summary>
/// Turns JSON into protobuf in one pass, without a tree. Unknown fields and values of the wrong type are left out: one odd object must not
/// break every list that it is in.
/// </summary>
internal ref struct MessageEncoder
{
    private const int LongestName = 128;

    private readonly ReadOnlySpan<byte> _text;
    private readonly WireWriter _wire;
    private Utf8JsonReader _json;

    private MessageEncoder(ReadOnlySpan<byte> text)
    {
        _text = text;
        _wire = new(text.Length);
        _json = new(text, JsonText.StoredReader);
    }

    public static byte[] Encode(ReadOnlySpan<byte> json, MessageType type)
    {
        var encoder = new MessageEncoder(json);
        encoder._json.Read();
        encoder.WriteFields(type);
        return encoder._wire.ToArray();
    }

    private void WriteFields(MessageType type)
    {
        var position = -1;
        while (_json.Read() && _json.TokenType == JsonTokenType.PropertyName)
        {
            position = type.PositionAfter(position, _json.ValueSpan) is >= 0 and var next ? next : PositionIn(type);
            _json.Read();
            if (position >= 0 && type.Fields[position] is { Number: > 0 } field && _json.TokenType != JsonTokenType.Null)
                WriteInlined(field, 0);
            else
                _json.Skip();
        }
    }

    private readonly int PositionIn(MessageType type)
    {
        Span<char> name = stackalloc char[LongestName];
        return _json.ValueSpan.Length > LongestName ? -1 : type.PositionOf(name[.._json.CopyString(name)]);
    }

    // An inlined message is written once for each of its fields. Protobuf readers merge a message that is repeated.
    private void WriteInlined(MessageField field, int level)
    {
        if (level == field.Within.Length)
        {
            WriteField(field);
            return;
        }
        var start = _wire.Begin(field.Within[level]);
        WriteInlined(field, level + 1);
        _wire.End(start);
    }

    private void WriteField(MessageField? field)
    {
        switch (field?.Shape)
        {
            case FieldShape.Value or FieldShape.Pointer:
                WriteValue(field.Number, field);
                break;
            case FieldShape.List when _json.TokenType == JsonTokenType.StartArray:
                while (_json.Read() && _json.TokenType != JsonTokenType.EndArray)
                    WriteValue(field.Number, field);
                break;
            case FieldShape.Map when _json.TokenType == JsonTokenType.StartObject:
                while (_json.Read() && _json.TokenType == JsonTokenType.PropertyName)
                {
                    var entry = _wire.Begin(field.Number);
                    WriteText(1);
                    _json.Read();
                    WriteValue(2, field);
                    _wire.End(entry);
                }
                break;
            default:
                _json.Skip();
                break;
        }
    }

    private void WriteValue(int number, MessageField field)
    {
        switch (field.Type, _json.TokenType)
        {
            case (FieldType.String, JsonTokenType.String):
                WriteText(number);
                break;
            case (FieldType.Bytes, JsonTokenType.String) when _json.TryGetBytesFromBase64(out var bytes):
                _wire.Bytes(number, bytes);
                break;
            case (FieldType.Bool, JsonTokenType.True or JsonTokenType.False):
                _wire.Integer(number, _json.GetBoolean() ? 1 : 0);
                break;
            case (FieldType.Int32 or FieldType.Int64, JsonTokenType.Number) when _json.TryGetInt64(out var integer):
                _wire.Integer(number, integer);
                break;
            case (FieldType.Double, JsonTokenType.Number) when _json.TryGetDouble(out var real) && double.IsFinite(real):
                _wire.Double(number, real);
                break;
            case (FieldType.Time or FieldType.MicroTime or FieldType.Quantity or FieldType.IntOrString, _):
            case (FieldType.Json or FieldType.Message, _):
                var start = _wire.Begin(number);
                WriteMessage(field);
                _wire.End(start);
                break;
            default:
                _json.Skip();
                break;
        }
    }

    private void WriteMessage(MessageField field)
    {
        switch (field.Type, _json.TokenType)
        {
            case (FieldType.Message, var token) when field.Message.IsOneOf:
                // A schema for additional properties also allows them.
                if (token == JsonTokenType.StartObject && field.Message.Choice(isObject: false) is { Type: FieldType.Bool } allows)
                    _wire.Flag(allows.Number, true);
                WriteField(field.Message.Choice(token == JsonTokenType.StartObject));
                break;
            case (FieldType.Message, JsonTokenType.StartObject):
                WriteFields(field.Message);
                break;
            case (FieldType.Time or FieldType.MicroTime, JsonTokenType.String) when _json.TryGetDateTimeOffset(out var time):
                _wire.Integer(1, time.ToUnixTimeSeconds());
                if (field.Type == FieldType.MicroTime)
                    _wire.Integer(2, time.UtcTicks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick);
                break;
            case (FieldType.Quantity, JsonTokenType.String or JsonTokenType.Number):
                WriteText(1);
                break;
            case (FieldType.IntOrString, JsonTokenType.Number) when _json.TryGetInt32(out var integer):
                _wire.Integer(2, integer);
                break;
            case (FieldType.IntOrString, JsonTokenType.String):
                _wire.Integer(1, 1);
                WriteText(3);
                break;
            case (FieldType.Json, not JsonTokenType.Null):
                var from = (int)_json.TokenStartIndex;
                _json.Skip();
                _wire.Bytes(1, GoEscapes.Apply(_text[from..(int)_json.BytesConsumed]));
                break;
            default:
                _json.Skip();
                break;
        }
    }

    private void WriteText(int number)
    {
        if (_json.ValueIsEscaped)
            _wire.Text(number, _json.GetString());
        else
            _wire.Bytes(number, _json.ValueSpan);
    }
}
