namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// Identifies one run of the <see cref="WatchFeed"/> without a gap. A list may fill a cache only in the generation that asked for it:
/// if the feed has started over meanwhile, the changes between that list and the feed's new start would be missing.
/// </summary>
internal sealed class CacheGeneration;
