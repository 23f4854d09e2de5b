using System.Globalization;
using Ballast.Integration.Tests.Applications;
using Ballast.Integration.Tests.Clusters;
using Ballast.Integration.Tests.Hosts.Platforms;

namespace Ballast.Integration.Tests.Hosts.Apply;

/// <summary>
/// A StatefulSet's pod that appends numbered records to the claim <c>records</c>, and takes no lock. It reports each step to a journal
/// on the router: its <c>start</c>, an <c>ack</c> after each fsync or else an <c>error</c>, and its <c>end</c>.
/// </summary>
internal sealed class RecordWriter(SshDatacenter laptop)
{
    private const string Journal = """
        read -r line && read -r time _ </proc/uptime && echo "$time $line" >>"$0"
        """;

    /// <summary>Like a database, it still needs its volume for some seconds after SIGTERM.</summary>
    private const string Manifest = $$"""
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: writer}
        spec:
          selector: {matchLabels: {app: writer} }
          template:
            metadata: {labels: {app: writer, ballast.dev/fencing: "true"} }
            spec:
              volumes: [{name: v, persistentVolumeClaim: {claimName: records} }]
              containers:
              - name: writer
                image: {{ContainerCluster.Image}}
                env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName} } }]
                volumeMounts: [{name: v, mountPath: /v}]
                command:
                - sh
                - -c
                - |
                  me=$NODE/$(head -c 8 /proc/sys/kernel/random/uuid) n=0
                  report() { until echo "$1 $n $me" | nc -w 5 {{RoutedNetwork.Router}} 7000; do sleep 1; done; }
                  trap 'last=$((n + 10))' TERM
                  report start
                  touch /v/records; n=$(wc -l </v/records)
                  while [ "$n" != "$last" ]; do
                    n=$((n + 1))
                    if echo "$n $me" | dd conv=fsync status=none >>/v/records; then report ack; else report error; fi
                    sleep 0.2
                  done
                  report end
        """;

    /// <summary>The latest acknowledgement.</summary>
    public Report Latest => Reports().Last(report => report.IsAck);

    private string JournalFile => Path.Combine(laptop.Folder, "journal");

    public async Task StartAsync()
    {
        await File.WriteAllTextAsync(JournalFile, "");
        laptop.Site.Network.Start("busybox", "nc", "-ll", "-p", "7000", "-e", "/bin/sh", "-c", Journal, JournalFile);
        await laptop.KubectlAsync("apply -f -", Manifest);
        await WritesAsync(after: null);
    }

    /// <summary>Waits for the successor of a writer, and checks all records so far.</summary>
    public async Task IsReplacedAsync(string writer, string fault, bool endsInOrder)
    {
        await WritesAsync(after: writer);
        var reports = Reports();
        var records = (await laptop.KubectlAsync("exec writer-0 -- cat /v/records")).Split('\n');
        var acks = reports.Where(report => report.IsAck).ToList();
        var last = acks.Last(ack => ack.Writer == writer);
        var next = reports.Where(report => report.Time > last.Time && report.Writer != writer).ToList();
        laptop.Site.Print(
            $"{fault}: after the last record of {writer}, {next[0].Writer} starts in {next[0].Time - last.Time:0.0} s, and writes in "
                + $"{next.First(report => report.IsAck).Time - last.Time:0.0} s. {acks.Count} records are acknowledged"
        );

        Assert.Empty(acks.Select(ack => $"{ack.Number} {ack.Writer}").Except(records));
        // Two writers would repeat numbers, and the first would be heard after the second has started.
        Assert.Equal(Enumerable.Range(1, records.Length).Select(number => $"{number}"), records.Select(record => record.Split(' ')[0]));
        Assert.Equal(reports.GroupBy(report => report.Writer).SelectMany(life => life), reports);
        Assert.DoesNotContain(reports, report => report.Step == "error");
        Assert.Equal(endsInOrder ? "end" : "ack", reports.Last(report => report.Writer == writer).Step);
    }

    private Task WritesAsync(string? after) =>
        TestCluster.EventuallyAsync(
            () => Task.FromResult(Reports().TakeLast(25).Count(report => report.IsAck && report.Writer != after) == 25),
            Laptop.Timeout,
            "a new pod writes records"
        );

    private List<Report> Reports() =>
        [
            .. from line in File.ReadAllText(JournalFile).Split('\n').SkipLast(1)
            let words = line.Split(' ')
            select new Report(double.Parse(words[0], CultureInfo.InvariantCulture), words[1], words[2], words[3]),
        ];

    internal sealed record Report(double Time, string Step, string Number, string Writer)
    {
        public bool IsAck => Step == "ack";

        public string Node => Writer.Split('/')[0];
    }
}
