using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Admin.Status;

/// <summary>Names a virtual address that has two holders, has none, or does not answer.</summary>
internal static class VirtualAddressProblems
{
    /// <summary>A takeover looks like each of these, and is over by then.</summary>
    public static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(2);

    public static Problem? OfEndpoint(VirtualAddressStatus? vip) =>
        vip?.Holders is { } holders && Describe(vip.Address, holders, vip.Answers != false) is var (summary, evidence)
            ? new(HealthChecks.Endpoint, summary, evidence) { IsCritical = vip.Answers == false }
            : null;

    /// <param name="reports">Of the nodes' kube-proxies. The holder's may be missing.</param>
    public static IEnumerable<HostProblem> OfPool(IEnumerable<(string Node, AddressReport Report)> reports) =>
        from address in reports.Where(said => said.Report.IsCandidate).GroupBy(said => said.Report.Address)
        let holders = address.Where(said => said.Report.IsHeld).ToList()
        where holders.Count > 0 || address.All(said => said.Report.IsVacant)
        let problem = Describe(
            NodeProblems.Line(address.Key),
            holders.ConvertAll(h => h.Node),
            holders.TrueForAll(h => h.Report.IsReachable)
        ) ?? OfBrokenHolder(holders[0].Node, holders[0].Report)
        where problem is not null
        select NodeProblems.About(holders.Concat(address).First().Node, problem.Value.Summary, problem.Value.Evidence);

    private static (string Summary, string Evidence)? OfBrokenHolder(string node, AddressReport report) =>
        report.Obstacle is { } why
            ? ($"the virtual address {NodeProblems.Line(report.Address)} is on a broken node", $"{node} holds it: {NodeProblems.Line(why)}")
            : null;

    private static (string Summary, string Evidence)? Describe(string address, IReadOnlyList<string> holders, bool answers) =>
        holders switch
        {
            [] => ($"the virtual address {address} has no holder", "no host that answers has it"),
            [_] when answers => null,
            [var holder] => ($"the virtual address {address} does not answer", $"{holder} holds it"),
            _ => ($"the virtual address {address} has {holders.Count} holders", NodeProblems.Some(holders)),
        };
}
