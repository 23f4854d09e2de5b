using System.Text.Json;
using Ballast.Admin;
using Ballast.Apply.Operations;
using Ballast.Apply.Ssh;
using Ballast.Backups.Restore;

namespace Ballast.Apply.Tests.Operations;

public sealed class RestorePromptTests
{
    private const string Upload = "/var/lib/ballast/.restore/uploads/a.db";

    private const string Lost =
        "Everything written after revision 34 will be lost. The API will be unavailable. resourceVersions continue from 1000, "
        + "so every client lists again.";

    private const string Printed = $"""
        From       {Upload}: 12 objects at revision 34
        To         cp1
        Instead of cp1 (at revision 56), kept in var/lib/etcd.before-x
        Leaving    cp2, cp3: give each a new member afterwards, with ballast etcd replace on it
        {Lost}
        """;

    private const string Sent =
        $$"""{"from":"{{Upload}}","objects":12,"revision":34,"replaced":[{"host":"cp1","revision":56}],"leaving":["cp2","cp3"],"""
        + """
            "members":["cp1"],"begins":1000,"id":"x"}
            """;

    private static readonly string[] Asked =
    [
        "From       backup.db: 12 objects at revision 34",
        "To         cp1",
        "Instead of cp1 (at revision 56), kept in var/lib/etcd.before-x",
        "Then       every other member is replaced with a copy of that of cp1",
        Lost,
    ];

    [Fact]
    public void A_host_sends_and_prints_its_plan_as_other_releases_expect_it()
    {
        var plan = new RestorePlan(Upload, 12, 34, [new("cp1", 56)], ["cp2", "cp3"], ["cp1"], 1000, "x");

        Assert.Equal(Sent, JsonSerializer.Serialize(plan, JsonSerializerOptions.Web));
        Assert.Equal(Printed.Split('\n'), plan.Lines());
    }

    [Fact]
    public void The_plan_is_read_from_its_JSON_whatever_the_host_prints()
    {
        var message = new CommandMessage(CommandMessage.Result, Sent, MessageCodes.RestorePlan);
        var reply = new BallastReply(new(2, "other words\n", JsonSerializer.Serialize(message, JsonSerializerOptions.Web)));

        Assert.Equal(Asked, RestorePrompt.LinesOf(reply, "cp1", Upload, "backup.db"));
    }

    [Fact]
    public void The_printed_plan_of_an_older_build_gives_the_same_question() =>
        Assert.Equal(Asked, RestorePrompt.LinesOf(new(new(2, Printed + "\n", "")), "cp1", Upload, "backup.db"));
}
