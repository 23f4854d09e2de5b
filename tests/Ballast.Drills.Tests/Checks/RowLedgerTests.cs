using Ballast.Drills.Checks;

namespace Ballast.Drills.Tests.Checks;

public sealed class RowLedgerTests
{
    [Fact]
    public void A_row_without_an_answer_may_be_there_or_not_but_an_acknowledged_one_has_to()
    {
        var rows = new RowLedger();
        var (acknowledged, unanswered) = (rows.Next(), rows.Next());
        rows.Acknowledge("w1", 3, acknowledged);

        Assert.Null(rows.Check(new HashSet<long> { acknowledged }));
        Assert.Null(rows.Check(new HashSet<long> { acknowledged, unanswered }));
        var lost = rows.Check(new HashSet<long> { unanswered });
        Assert.Equal("1 of 1 rows are missing", lost?.Reason);
        Assert.Equal(["    3.00 s  the database on w1 acknowledged row 1"], lost?.Window);
    }
}
