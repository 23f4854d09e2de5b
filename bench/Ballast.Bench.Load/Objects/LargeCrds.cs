using System.Text;

namespace Ballast.Bench.Load.Objects;

/// <summary>CRDs as they are generated from a cloud's API: ten to a group, each with 300 described fields, and ten rules.</summary>
internal static class LargeCrds
{
    public const string Domain = "cloud.ballast.dev";

    private const int PerGroup = 10;

    private static readonly string[] Leaves =
    [
        """ "type":"string","maxLength":256 """,
        """ "type":"integer","format":"int64","minimum":0 """,
        """ "type":"string","enum":["Required","Optional","Never"],"default":"Optional" """,
        """ "type":"array","items":{"type":"string"},"x-kubernetes-list-type":"set" """,
        """ "type":"boolean" """,
        """ "type":"object","additionalProperties":{"type":"string"} """,
    ];

    public static int GroupsOf(int crds) => (crds + PerGroup - 1) / PerGroup;

    public static byte[] Definition(int index)
    {
        var (group, plural) = ($"service{index / PerGroup}.{Domain}", $"things{index}");
        return Encoding.UTF8.GetBytes(
            $$"""
            {"metadata":{"name":"{{plural}}.{{group}}"},
             "spec":{"group":"{{group}}","scope":"Cluster","names":{"plural":"{{plural}}","kind":"Thing{{index}}","categories":["managed"]},
               "versions":[{"name":"v1","served":true,"storage":true,"subresources":{"status":{} },
                 "schema":{"openAPIV3Schema":{"type":"object","properties":{
                   "spec":{"type":"object","properties":{ {{Fields("part", 7, Part)}} } },
                   "status":{"type":"object","properties":{ {{Fields("part", 3, Part)}} } } } } } }]} }
            """
        );

        string Part(int part) =>
            $$"""
                "type":"object","x-kubernetes-validations":[{"rule":"!has(self.block0) || has(self.block{{1 + part % 4}})"}],
                "properties":{ {{Fields("block", 5, Block)}} }
                """;

        string Block(int _) => $$""" "type":"object","properties":{ {{Fields("field", Leaves.Length, leaf => Leaves[leaf])}} } """;

        string Fields(string name, int count, Func<int, string> schema) =>
            string.Join(
                ',',
                Enumerable.Range(0, count).Select(i => $"\"{name}{i}\":{{\"description\":\"{Describe(name + i)}\",{schema(i)}}}")
            );

        string Describe(string field) =>
            $"Sets {field} of {plural} in the provider's API. If it is left out, the provider chooses a value and reports it in the status.";
    }
}
