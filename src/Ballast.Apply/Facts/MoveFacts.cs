namespace Ballast.Apply.Facts;

/// <summary>Of a host that has joined at another address than the file gives it.</summary>
/// <param name="Former">The addresses that it has yet to leave.</param>
/// <param name="Obstacle">Why it cannot; null if it can.</param>
internal sealed record MoveFacts(IReadOnlyList<string> Former, string? Obstacle);
