using System.Text.RegularExpressions;
using Ballast.Client;
using k8s.Models;
using Xunit;

namespace Ballast.Testing.Events;

/// <summary>
/// The Events of a component, each as <c>TYPE REASON MESSAGE</c>. An Event comes some time after the write that it reports, so a test
/// cannot read them without naming one to wait for. In a pattern, <c>*</c> stands for any text.
/// </summary>
public abstract class ExpectedEvents
{
    /// <summary>Those that have reached an API. One that is repeated counts once.</summary>
    public static ExpectedEvents In(ApiClient client) => new Stored(client);

    /// <param name="pattern">For the whole line.</param>
    /// <param name="count">How many must match, at least.</param>
    /// <param name="meanwhile">Called while they are missing, to move a clock.</param>
    /// <returns>Those that match.</returns>
    public async Task<IReadOnlyList<string>> UntilAsync(string pattern, int count = 1, Func<Task>? meanwhile = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        IReadOnlyList<string> all = [];
        await Eventually.TrueAsync(
            async () =>
            {
                var hasAll = Matching(all = await ReadAsync(), pattern).Count >= count;
                if (!hasAll && meanwhile is not null)
                    await meanwhile();
                return hasAll;
            },
            () => $"{count} of \"{pattern}\" among [{string.Join("; ", all.TakeLast(50))}]"
        );
        return Matching(all, pattern);
    }

    /// <summary>Waits for one, and fails if there are more by then.</summary>
    public async Task<string> SingleAsync(string pattern) => Assert.Single(await UntilAsync(pattern));

    /// <summary>Fails if one has come by the time of another, which would follow it.</summary>
    public async Task NoneAsync(string pattern, string before)
    {
        await UntilAsync(before);
        Assert.Empty(Matching(await ReadAsync(), pattern));
    }

    protected abstract Task<IReadOnlyList<string>> ReadAsync();

    private static List<string> Matching(IReadOnlyList<string> lines, string pattern)
    {
        var expression = $"(?s)^{string.Join(".*", pattern.Split('*').Select(Regex.Escape))}$";
        return [.. lines.Where(line => Regex.IsMatch(line, expression))];
    }

    private sealed class Stored(ApiClient client) : ExpectedEvents
    {
        protected override async Task<IReadOnlyList<string>> ReadAsync()
        {
            var events = await client.Resources<Corev1Event>().ListAsync(ListScope.All, TestContext.Current.CancellationToken);
            return [.. events.Items.Select(e => $"{e.Type} {e.Reason} {e.Message}")];
        }
    }
}
