namespace Ballast.Apply.Agent;

/// <summary>A host's <see cref="HostAgent"/>: over SSH for a machine, in this process for this machine or a host of <c>up</c>.</summary>
internal interface IAgent
{
    /// <summary>The host's.</summary>
    string Name { get; }

    bool IsControlPlane { get; }

    /// <summary>The root folder of the host that has the CAs' keys for it. Only on <c>up</c> can that be another one.</summary>
    string AuthoritiesRoot { get; }

    /// <exception cref="Admin.ClusterException">The request has failed.</exception>
    Task<TAnswer> AskAsync<TAnswer>(Request<TAnswer> request, CancellationToken cancel)
        where TAnswer : notnull;
}
