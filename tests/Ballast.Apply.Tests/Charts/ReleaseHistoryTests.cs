using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Ballast.Apply.Charts;
using k8s.Models;

namespace Ballast.Apply.Tests.Charts;

/// <summary>A revision is written as its status, the revision in our label or a dash, and its manifest.</summary>
public sealed class ReleaseHistoryTests
{
    [Theory]
    [InlineData("deployed 1 a", true)]
    [InlineData("deployed - a", false)]
    [InlineData("superseded 1 a, deployed 1 b", false)] // somebody has upgraded it
    [InlineData("superseded 1 a, failed 2 b, deployed 1 a", true)] // rolled back
    [InlineData("deployed 1 a, failed 2 a", false)]
    [InlineData("deployed 1 a, pending-upgrade 2 a", false)]
    public void It_matches_only_what_a_run_of_ours_has_deployed(string revisions, bool matches)
    {
        Assert.Equal(matches, History(revisions).Matches("digest"));
        Assert.False(History(revisions).Matches("another"));
    }

    [Theory]
    [InlineData("pending-install 1 a", true)]
    [InlineData("pending-install - a", false)]
    [InlineData("deployed 1 a, pending-upgrade 2 b", true)]
    [InlineData("deployed 1 a, pending-upgrade 1 b", false)]
    [InlineData("deployed 1 a, failed 2 b, pending-rollback 1 a", true)]
    [InlineData("superseded 1 a, deployed 2 b, pending-rollback 1 a", false)]
    [InlineData("uninstalling 1 a", true)]
    public void Only_our_own_pending_revision_counts_as_interrupted(string revisions, bool isOurs) =>
        Assert.Equal((true, isOurs), (History(revisions).IsPending, History(revisions).WasInterrupted));

    [Theory]
    [InlineData("", "install", 1)]
    [InlineData("failed 1 a", "install", 2)]
    [InlineData("superseded - a, uninstalled - a", "install", 3)]
    [InlineData("deployed 1 a, failed 2 b", "upgrade", 3)]
    public void A_release_that_has_never_worked_is_installed_again(string revisions, string verb, int revision)
    {
        var command = History(revisions).NextRevision("digest");
        Assert.Equal((verb, $"--labels=ballast.dev/digest=digest,ballast.dev/revision={revision}"), (command[0], command[^1]));
    }

    /// <summary>A column for each of Helm's states as that of the last revision: i for install, u for upgrade.</summary>
    [Theory]
    [InlineData("", "uuiuiuiuu")]
    [InlineData("failed 1 a, ", "uuiuiuiuu")]
    [InlineData("deployed 1 a, ", "uuiuuuuuu")]
    [InlineData("superseded 1 a, ", "uuiuuuuuu")]
    [InlineData("superseded 1 a, superseded 2 a, failed 1 a, ", "uuiuuuuuu")] // a rollback was refused
    [InlineData("deployed 1 a, uninstalled 2 a, ", "uuiuiuiuu")]
    public void A_release_that_has_ever_worked_is_only_upgraded_also_after_its_last_revision_was_ended(string before, string actions)
    {
        var states = "unknown deployed uninstalled superseded failed uninstalling pending-install pending-upgrade pending-rollback".Split();
        var histories = states.Select(state => History($"{before}{state} 1 a")).ToList();
        Assert.Equal(actions, string.Concat(histories.Select(history => history.NextAction[0])));

        histories.FindAll(history => history.IsInTheWay).ForEach(history => history.Ended());

        Assert.Equal(actions, string.Concat(histories.Select(history => history.NextAction[0])));
        Assert.DoesNotContain(histories, history => history.IsInTheWay);
    }

    [Fact]
    public void So_is_one_whose_working_revisions_have_dropped_out_of_its_history() =>
        Assert.Equal("upgrade", new ReleaseHistory([Record(11, ["failed", "11", "a"])]).NextAction);

    [Fact]
    public void A_revision_that_is_marked_as_failed_keeps_all_else()
    {
        var failed = new ReleaseRecord(History("pending-install 1 ä").Ended());
        Assert.Equal(("failed", "failed", "ä"), (failed.Status, $"{failed.Release["info"]!["status"]}", failed.Manifest));
    }

    private static ReleaseHistory History(string revisions) =>
        new(revisions.Split(", ", StringSplitOptions.RemoveEmptyEntries).Select((text, i) => Record(i + 1, text.Split(' '))).Reverse());

    private static ReleaseRecord Record(int revision, string[] parts)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            JsonSerializer.Serialize(gzip, new { manifest = parts[2], info = new { status = parts[0] } });
        var labels = new Dictionary<string, string> { ["version"] = $"{revision}", ["status"] = parts[0] };
        if (parts[1] != "-")
            (labels["ballast.dev/revision"], labels["ballast.dev/digest"]) = (parts[1], "digest");
        var data = new Dictionary<string, byte[]> { ["release"] = Encoding.ASCII.GetBytes(Convert.ToBase64String(packed.ToArray())) };
        return new(
            new V1Secret
            {
                Metadata = new() { Labels = labels },
                Data = data,
            }
        );
    }
}
