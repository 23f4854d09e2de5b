using System.Collections.Concurrent;
using System.Net;
using Npgsql;

namespace Ballast.Drills.Workloads;

/// <summary>Sends each statement once, and keeps a connection to each member for as long as nothing fails on it.</summary>
internal sealed class DatabaseClient(string password) : IDisposable
{
    public const string User = "postgres";

    private const string Settings =
        $"Username={User};Database={User};Pooling=false;Command Timeout=0;Tcp Keepalive Time=30;SSL Mode=Disable;"
        + "GSS Encryption Mode=Disable;Server Compatibility Mode=NoTypeLoading";

    private readonly ConcurrentDictionary<IPEndPoint, NpgsqlConnection> _idle = [];

    /// <summary>The first column of each row, as text, once the statement is committed.</summary>
    /// <exception cref="NpgsqlException">It failed, or nobody knows.</exception>
    public Task<List<string>> QueryAsync(IPEndPoint member, string sql, CancellationToken cancel) =>
        RunAsync(member, sql, cancel).WaitAsync(cancel);

    public void Dispose()
    {
        foreach (var connection in _idle.Values)
            connection.Dispose();
    }

    private async Task<List<string>> RunAsync(IPEndPoint member, string sql, CancellationToken cancel)
    {
        var connection = _idle.TryRemove(member, out var idle) ? idle : new($"Host={member};Password={password};{Settings}");
        var values = new List<string>();
        var notices = new List<string>();
        var isKept = false;
        connection.Notice += Note;
        try
        {
            if (idle is null)
                await connection.OpenAsync(cancel);
            // With a token, Npgsql would ask the server to cancel, which ends a commit's wait for the standby.
            await using (var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true })
            await using (var rows = await command.ExecuteReaderAsync(CancellationToken.None))
            {
                while (await rows.ReadAsync(CancellationToken.None))
                    values.Add(rows.GetString(0));
                await rows.NextResultAsync(CancellationToken.None); // The commit's outcome follows the rows.
            }
            connection.Notice -= Note;
            isKept = notices is [] && !cancel.IsCancellationRequested && _idle.TryAdd(member, connection);
            // A notice is how a server says that it has stopped waiting for its standby.
            return notices is [] ? values : throw new NpgsqlException(notices[0]);
        }
        finally
        {
            if (!isKept)
                await connection.DisposeAsync();
        }

        void Note(object sender, NpgsqlNoticeEventArgs e) => notices.Add(e.Notice.MessageText);
    }
}
