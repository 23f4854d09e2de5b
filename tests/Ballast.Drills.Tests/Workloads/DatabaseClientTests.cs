using System.Net;
using Ballast.ComponentBase.Processes;
using Ballast.Drills.Workloads;
using Ballast.Testing;
using Npgsql;

namespace Ballast.Drills.Tests.Workloads;

public sealed class DatabaseClientTests
{
    private const string Versions = "/usr/lib/postgresql";
    private const string Waiting = "from pg_stat_activity where wait_event = 'SyncRep'";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_what_the_server_has_committed_without_a_notice_is_acknowledged()
    {
        Assert.SkipUnless(Directory.Exists(Versions) && Environment.IsPrivilegedProcess, "it needs root, and Debian's postgresql");
        var server = new IPEndPoint(IPAddress.Loopback, TestPort.Reserve());
        var folder = await AsPostgresAsync("mktemp -d -p /tmp");
        using var client = new DatabaseClient("secret");
        Assert.True(Outage.Explains(await Assert.ThrowsAsync<NpgsqlException>(() => QueryAsync("select 1"))));
        try
        {
            await AsPostgresAsync(
                $"""
                cd {folder}; echo secret >password; initdb --no-sync -A password --pwfile password data
                pg_ctl start -D data -l log -o '-h 127.0.0.1 -p {server.Port} -k {folder} -F' \
                  -o '--synchronous_standby_names=absent --synchronous_commit=local'
                """
            );
            await QueryAsync("create table t (id bigint primary key deferrable initially deferred)");
            await QueryAsync("insert into t values (1)");
            await Assert.ThrowsAsync<PostgresException>(() => QueryAsync("insert into t values (1)"));
            await Assert.ThrowsAsync<PostgresException>(() => QueryAsync("select pg_terminate_backend(pg_backend_pid())"));

            using var timeout = new CancellationTokenSource();
            await QueryAsync("set synchronous_commit = on");
            var abandoned = client.QueryAsync(server, "insert into t values (2)", timeout.Token);
            await WaitingAsync(1);
            await timeout.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);

            await QueryAsync("set synchronous_commit = on");
            var unreplicated = QueryAsync("insert into t values (3)");
            await WaitingAsync(2);
            Assert.Equal(["1"], await QueryAsync("select id from t"));
            await QueryAsync($"select pg_cancel_backend(pid) {Waiting}");
            await Assert.ThrowsAsync<NpgsqlException>(() => unreplicated);
        }
        finally
        {
            await AsPostgresAsync($"trap 'rm -r {folder}' EXIT; pg_ctl stop -D {folder}/data -m immediate");
        }

        Task<List<string>> QueryAsync(string sql) => client.QueryAsync(server, sql, Cancel);

        Task WaitingAsync(int count) => Eventually.TrueAsync(async () => (await QueryAsync($"select pid {Waiting}")).Count == count);
    }

    private static async Task<string> AsPostgresAsync(string script)
    {
        var whole = $"cd /; PATH={Directory.GetDirectories(Versions).Max()}/bin:$PATH; {script}";
        var result = await new ProcessSpec("runuser", "-u", "postgres", "--", "sh", "-ec", whole).RunAsync(CancellationToken.None);
        Assert.Null(result.Failure);
        return result.Output.Trim();
    }
}
