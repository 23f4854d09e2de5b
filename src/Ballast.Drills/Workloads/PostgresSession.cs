using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Ballast.Drills.Workloads;

/// <summary>As much of PostgreSQL's protocol as a drill needs: a login with a plain password, and simple queries.</summary>
internal sealed class PostgresSession(Stream stream) : IDisposable
{
    public const string User = "postgres";
    private const int LongestMessage = 1 << 20;

    /// <exception cref="IOException">The server refuses, or the connection breaks.</exception>
    public static async Task<PostgresSession> OpenAsync(IPEndPoint server, string password, CancellationToken cancel)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(server, cancel);
            var session = new PostgresSession(new NetworkStream(socket, ownsSocket: true));
            await session.LogInAsync(password, cancel);
            return session;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Returns once the statement is committed.</summary>
    /// <returns>The first column of each row, as text.</returns>
    /// <exception cref="IOException">It failed, or nobody knows. The session is of no more use.</exception>
    public async Task<IReadOnlyList<string>> QueryAsync(string sql, CancellationToken cancel)
    {
        await SendAsync("Q", $"{sql}\0", cancel);
        return await UntilReadyAsync(cancel);
    }

    public void Dispose() => stream.Dispose();

    private async Task LogInAsync(string password, CancellationToken cancel)
    {
        // Version 3.0 of the protocol.
        await SendAsync("", $"\0\u0003\0\0user\0{User}\0\0", cancel);
        if (await ReceiveAsync(cancel) is not ('R', [0, 0, 0, 3]))
            throw new IOException("the database does not ask for a plain password");
        await SendAsync("p", $"{password}\0", cancel);
        await UntilReadyAsync(cancel);
    }

    private async Task<IReadOnlyList<string>> UntilReadyAsync(CancellationToken cancel)
    {
        List<string> values = [];
        while (await ReceiveAsync(cancel) is (not 'Z' and var type, var body))
        {
            // A row: the number of columns, and then each with its length, which is -1 for null.
            if (type == 'D')
                values.Add(Encoding.UTF8.GetString(body, 6, Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(2)))));
        }

        return values;
    }

    private async Task SendAsync(string type, string body, CancellationToken cancel)
    {
        var message = Encoding.UTF8.GetBytes($"{type}\0\0\0\0{body}");
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(type.Length), message.Length - type.Length);
        await stream.WriteAsync(message, cancel);
    }

    /// <summary>A notice is a failure too: that is how a server says that it has stopped waiting for its standby.</summary>
    private async Task<(char Type, byte[] Body)> ReceiveAsync(CancellationToken cancel)
    {
        var head = new byte[5];
        await stream.ReadExactlyAsync(head, cancel);
        if (BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1)) - 4 is not (>= 0 and <= LongestMessage and var length))
            throw new IOException("the answer is not PostgreSQL's");
        var body = new byte[length];
        await stream.ReadExactlyAsync(body, cancel);
        return (char)head[0] is 'E' or 'N'
            ? throw new IOException(Array.Find(Encoding.UTF8.GetString(body).Split('\0'), field => field.StartsWith('M'))?[1..])
            : ((char)head[0], body);
    }
}
