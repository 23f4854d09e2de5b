using System.Net;
using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Client;

/// <summary>Interprets error responses.</summary>
public static class ApiErrors
{
    internal const string LeaseLost = "LeaseLost";

    extension(HttpOperationException error)
    {
        public int Code => (int)error.Response.StatusCode;

        /// <summary>The server's Status; null if the body is not a Status (a proxy's page, for instance).</summary>
        public V1Status? Status => StatusIn(error.Response.Content);

        public bool IsNotFound => error.Response.StatusCode == HttpStatusCode.NotFound;

        /// <summary>The name is taken. Shares its code with a conflict; the reason tells them apart.</summary>
        public bool IsAlreadyExists => error.Response.StatusCode == HttpStatusCode.Conflict && error.Status?.Reason == "AlreadyExists";

        /// <summary>The object was changed by someone else, or a precondition failed.</summary>
        public bool IsConflict => error.Response.StatusCode == HttpStatusCode.Conflict && !error.IsAlreadyExists;

        /// <summary>The resourceVersion asked for is no longer kept.</summary>
        public bool IsGone => error.Response.StatusCode == HttpStatusCode.Gone;

        public bool IsInvalid => error.Response.StatusCode == HttpStatusCode.UnprocessableEntity;

        public bool IsForbidden => error.Response.StatusCode == HttpStatusCode.Forbidden;

        /// <summary>Someone else has the Lease that the write was made under: see <see cref="WriteFence"/>.</summary>
        public bool IsLeaseLost => error.Response.StatusCode == HttpStatusCode.PreconditionFailed && error.Status?.Reason == LeaseLost;

        public bool IsTooManyRequests => error.Response.StatusCode == HttpStatusCode.TooManyRequests;

        /// <summary>Creation refused because the namespace is being deleted.</summary>
        public bool IsNamespaceTerminating =>
            error.IsForbidden && error.Status?.Details?.Causes?.Any(c => c.Reason == "NamespaceTerminating") == true;

        /// <summary>
        /// The server's message, for logs and events. An API that is not served returns none, so client-go's text is used.
        /// </summary>
        public string StatusMessage =>
            error.Status?.Message ?? (error.IsNotFound ? "the server could not find the requested resource" : error.Message);
    }

    internal static V1Status? StatusIn(string? body)
    {
        if (string.IsNullOrEmpty(body))
            return null;
        try
        {
            return JsonCodec.Api.Deserialize<V1Status>(body)!;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

public static class ExceptionExtensions
{
    extension(Exception error)
    {
        /// <summary>
        /// The API has refused a request, or has not answered it. A connection that breaks in the middle of a response is a plain
        /// <see cref="IOException"/>, so use <c>IsHttpFailure</c> around work that also touches files.
        /// </summary>
        public bool IsApiFailure => error.IsHttpFailure || error is IOException or TimeoutException;

        /// <summary>The part of those failures that cannot have come from a file.</summary>
        public bool IsHttpFailure => error is HttpOperationException or HttpRequestException;

        /// <summary>For a request with a deadline of its own: it has failed or run out of time, and the caller has not cancelled.</summary>
        public bool IsApiFailureOrDeadline(CancellationToken caller) =>
            !caller.IsCancellationRequested && (error.IsApiFailure || error is OperationCanceledException);

        /// <summary>The server's message if it responded, otherwise the exception's, or its cause's where .NET names none.</summary>
        public string ApiMessage =>
            error switch
            {
                HttpOperationException answer => answer.StatusMessage,
                HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError, InnerException: { } cause } =>
                    $"the TLS handshake failed: {cause.GetBaseException().Message}",
                HttpRequestException { Message: "An error occurred while sending the request.", InnerException: { } cause } =>
                    $"the connection failed during the request: {cause.GetBaseException().Message}",
                _ => error.Message,
            };
    }
}
