namespace Ballast.Simulation.Tests.Worlds;

/// <summary>A sequence of random choices.</summary>
internal class Dice(int seed)
{
    public Random Random { get; } = new(seed);

    public double Between(double least, double most) => least + Random.NextDouble() * (most - least);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public T OneOf<T>(params IReadOnlyList<T> choices) => choices[Random.Next(choices.Count)];
}
