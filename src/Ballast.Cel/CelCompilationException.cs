namespace Ballast.Cel;

/// <summary>An expression cannot be used. The message says where and why, in upstream's wording and layout.</summary>
public sealed class CelCompilationException(string message) : Exception(message);
