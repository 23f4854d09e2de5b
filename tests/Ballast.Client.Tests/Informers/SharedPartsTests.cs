using System.Collections;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Client.Informers;
using Ballast.Testing.Api;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Client.Tests.Informers;

public sealed class SharedPartsTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Controllers write back what they read from an informer, so a field that it lost would be deleted from the object.</summary>
    [Fact]
    public void No_field_of_any_kind_is_lost_or_taken_from_another_object()
    {
        Check<V1Pod>();
        Check<V1Node>();
        Check<V1Service>();
        Check<V1Secret>();
        Check<V1Deployment>();
        Check<V1StatefulSet>();
        Check<V1Job>();
        Check<V1PersistentVolume>();
        Check<V1PersistentVolumeClaim>();
        Check<V1EndpointSlice>();
        Check<V1ControllerRevision>();
        Check<V1Lease>();
        Check<V1ResourceSlice>();

        static void Check<T>()
            where T : IKubernetesObject<V1ObjectMeta>
        {
            // Seen once, twice, shared; then others that differ in a few fields, each time in different ones.
            foreach (var variant in (int[])[0, 0, 0, 3, 5, 7, 7, 7, 0])
            {
                var item = (T)new EveryField(variant).Of(typeof(T))!;
                var json = Encoding.UTF8.GetBytes(KubernetesJson.Serialize(item));
                var expected = Json.Read<T>(json);
                expected.Metadata.ManagedFields = null;
                Assert.Equal(
                    KubernetesJson.Serialize(expected),
                    KubernetesJson.Serialize(SharedParts.Read<T>(RawJson.WithoutManagedFields(json)))
                );
            }
        }
    }

    [Theory]
    [InlineData("""{"type":"ADDED","object":{"metadata":{"managedFields":[{"k:\"]\\":[[]]}],"name":"web"}}}""")]
    [InlineData("""{"type":"ADDED","object":{"metadata":{"labels":{"managedFields":"["},"name":"web"}},"more":{}}""")]
    [InlineData("""{ "object": {"spec": {}, "metadata": {"managedFields": [ {} ], "name": "web"}}, "type": "ADDED" } """)]
    public async Task The_shortcuts_of_decoding_take_any_form_of_an_event(string line)
    {
        using var body = new MemoryStream(Encoding.UTF8.GetBytes(line + "\n"));

        var (type, pod) = await WatchStream
            .ReadAsync(body, json => Received<V1Pod>.From(RawJson.WithoutManagedFields(json)), Cancel)
            .SingleAsync(Cancel);

        Assert.Equal((WatchEventType.Added, "web", null), (type, pod.Value.Name(), pod.Metadata.ManagedFields));
    }

    [Fact]
    public async Task An_informer_with_many_objects_holds_equal_parts_once_and_writes_them_back_whole()
    {
        using var server = new InMemoryApiServer();
        using var client = server.CreateClient();
        var pods = client.Resources<V1Pod>();
        for (var i = 0; i < 600; i++)
            await pods.CreateAsync(Pod(i), Cancel);
        var informer = new Informer<V1Pod>(pods, ListScope.All, TimeProvider.System, NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        var running = informer.RunAsync(stop.Token);
        await informer.WaitForSyncAsync(Cancel);
        await stop.CancelAsync();
        await running;

        var environments = informer
            .Store.List()
            .CountBy(p => (object)p.Spec.Containers[0].Env, ReferenceEqualityComparer.Instance)
            .ToList();
        Assert.InRange(environments.Count, 1, 530);
        var shared = informer.Store.List().First(p => ReferenceEquals(p.Spec.Containers[0].Env, environments.MaxBy(e => e.Value).Key));
        var before = await pods.GetAsync("default", shared.Metadata.Name, Cancel);
        Assert.True(Json.Same(before.Spec, (await pods.UpdateAsync(shared, Cancel)).Spec));
        Assert.Equal(600, informer.Store.List().Select(p => p.Spec.Containers[0].VolumeMounts[0].Name).Distinct().Count());
    }

    private static V1Pod Pod(int i) =>
        new()
        {
            Metadata = new() { Name = $"web-{i}", NamespaceProperty = "default" },
            Spec = new()
            {
                Containers =
                [
                    new()
                    {
                        Name = "web",
                        Env = [new() { Name = "LEVEL", Value = "info" }],
                        VolumeMounts = [new() { Name = $"kube-api-access-{i}", MountPath = "/token" }],
                    },
                ],
            },
        };

    /// <summary>Makes an object in which every field is set. In a variant other than 0, every so many values differ.</summary>
    private sealed class EveryField(int variant)
    {
        private int _values;

        public object? Of(Type declared)
        {
            var type = Nullable.GetUnderlyingType(declared) ?? declared;
            var number = ++_values % Math.Max(variant, 1) == 0 ? variant + 1 : 1;
            if (type == typeof(string))
                return $"text \"{number}\"";
            if (type == typeof(bool))
                return number == 1;
            if (type.IsPrimitive)
                return Convert.ChangeType(number, type, null);
            if (type == typeof(DateTime))
                return DateTime.UnixEpoch.AddDays(number);
            if (type == typeof(byte[]))
                return new[] { (byte)number };
            if (type == typeof(object))
                return new JsonObject { ["free"] = number };
            if (type == typeof(ResourceQuantity))
                return new ResourceQuantity($"{number}Mi");
            if (type == typeof(IntOrString))
                return (IntOrString)number;
            return type.IsGenericType ? Collection(type.GenericTypeArguments) : Model(type);
        }

        private object Collection(Type[] arguments)
        {
            var collection = Activator.CreateInstance(
                (arguments.Length == 1 ? typeof(List<>) : typeof(Dictionary<,>)).MakeGenericType(arguments)
            )!;
            (collection as IList)?.Add(Of(arguments[0]));
            (collection as IDictionary)?.Add("key", Of(arguments[1]));
            return collection;
        }

        private object Model(Type type)
        {
            var model = Activator.CreateInstance(type)!;
            foreach (var property in type.GetProperties().Where(p => p.CanWrite))
                property.SetValue(model, Of(property.PropertyType));
            return model;
        }
    }
}
