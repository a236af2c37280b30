//! The kinds of errors. A code is a promise: it is never given another meaning.

use super::Kind;
use crate::query::ErrorKind;

macro_rules! kinds {
    ($($name:ident = $status:literal $code:literal, $title:literal, $page:literal;)*) => {
        $(
            #[doc = $title]
            pub(crate) static $name: Kind =
                Kind { code: $code, status: $status, title: $title, page: $page };
        )*

        /// All of them.
        pub(crate) static ALL: &[&Kind] = &[$(&$name),*];
    };
}

kinds! {
    INVALID_PARAMETER = 400 "invalid-parameter", "Invalid parameter",
        "A query or path parameter has an invalid value. The 'errors' field names the parameter. \
         Correct the value before retrying.";
    UNKNOWN_PARAMETER = 400 "unknown-parameter", "Unknown parameter",
        "The route does not support a query parameter. Unknown parameters are rejected because \
         an ignored filter would silently widen the result. The 'hint' field suggests a valid \
         name.";
    INVALID_CURSOR = 400 "invalid-cursor", "Invalid cursor",
        "A cursor must be the unchanged page.next value of a previous response. Restart without \
         a cursor.";
    CURSOR_MISMATCH = 400 "cursor-mismatch", "Cursor does not match the request",
        "A cursor is valid only for the route and filters it was issued for. Use the same \
         filters as on the first page, or restart without a cursor.";
    INVALID_BODY = 400 "invalid-body", "Invalid request body",
        "The request body does not match the route's schema in /openapi.json. The 'detail' field \
         gives the cause.";
    UNAUTHORIZED = 401 "unauthorized", "Authentication required",
        "Send a valid token as 'Authorization: Bearer TOKEN': an API token from 'wardmesh \
         credentials create', the admin token printed by 'cluster init', or an OIDC token if the \
         node is configured for it. Direct requests from the node's own host need no token \
         if 'http.trust_loopback' is on. In a browser, sign in at /console/sign-in.";
    FORBIDDEN = 403 "forbidden", "Permission denied",
        "The token is valid, but its role, site scope or tenant does not permit this operation. \
         Check them with 'wardmesh whoami'. An administrator can issue another token with \
         'wardmesh credentials create'.";
    NOT_FOUND = 404 "not-found", "Not found",
        "The resource or route does not exist. If the resource was just created through another \
         node, retry with consistency=leader.";
    DIGEST_NOT_KEPT = 404 "digest-not-kept", "Digest not available",
        "A node retains the digests of its latest 1,024 log indices. The requested index is \
         older, or is not applied yet. Omit digest_at to get the node's current index, and \
         compare at that index.";
    METHOD_NOT_ALLOWED = 405 "method-not-allowed", "Method not allowed",
        "The Allow header lists the methods that this route supports.";
    REFUSED = 409 "refused", "Request refused",
        "The request is valid but conflicts with the current state of the cluster. The 'detail' \
         field gives the cause.";
    ALREADY_INITIALISED = 409 "already-initialised", "Cluster already initialised",
        "'cluster init' runs once per cluster and shows the admin token once; the token is not \
         stored. If an earlier init ended without a response, send the same request to the same \
         node: it returns the token unless it has restarted. Otherwise run 'wardmesh credentials \
         create --role admin' on a node's own host, which needs no token unless \
         'http.admin_token' is set, or set 'http.admin_token' to a new admin token.";
    CHANGE_UNDER_WAY = 409 "change-under-way", "Membership change in progress",
        "Only one membership change can run at a time. Check progress with 'wardmesh cluster \
         members' and retry when the current change has finished.";
    ALREADY_MEMBER = 409 "already-member", "Node is already a member",
        "The node at this address is already a cluster member under its advertised address.";
    MEMBER_NOT_EMPTY = 409 "member-not-empty", "Node is not empty",
        "Only a node with an empty Raft log can join. Stop the node, empty its volume, assign a \
         node ID that this cluster has never used, and retry.";
    MEMBER_WIPED = 409 "member-wiped", "Member has lost its data",
        "The node is a member, but its volume is empty. Without its voting record it cannot \
         safely replicate or vote under this ID. Start it with a new node ID and certificate, \
         then run 'wardmesh cluster replace ID --with ADDRESS'.";
    NODE_ID_RETIRED = 409 "node-id-retired", "Node ID is retired",
        "The ID of a removed node cannot be reused, because the votes of the old and new node \
         would be indistinguishable. Assign a new ID and certificate, empty the volume, and \
         retry.";
    QUORUM_AT_RISK = 409 "quorum-at-risk", "Quorum at risk",
        "After this change, the leader could not reach a majority of the voters. Restore the \
         unreachable voters, or remove permanently lost ones one at a time. force=true skips \
         this check and can leave the cluster unavailable until a majority returns.";
    STALE = 412 "stale", "Revision conflict",
        "The revision in If-Match is not current, so nothing was changed. The 'revision' field \
         has the current revision. Fetch the resource again, review it, and retry with the new \
         ETag.";
    PRECONDITION_REQUIRED = 428 "precondition-required", "Precondition required",
        "Updates require an If-Match header to prevent lost updates. Send the resource's ETag, \
         or * to update any revision (RFC 9110 section 13.1.1).";
    THROTTLED = 429 "throttled", "Too many failed sign-ins",
        "Sign-ins with this address, or from this client, have failed too often. The account is not \
         locked. Retry after the delay in the Retry-After header, or in a browser in which you have \
         signed in before.";
    BODY_TOO_LARGE = 413 "body-too-large", "Request body too large",
        "The request exceeds a size limit. The 'detail' field gives the limit.";
    UNSUPPORTED_MEDIA_TYPE = 415 "unsupported-media-type", "Unsupported media type",
        "The route does not accept this Content-Type. The 'hint' field names the expected type.";
    INTERNAL = 500 "internal", "Internal server error",
        "The node failed while handling the request. Search its log for the request_id and \
         report the error.";
    DELIVERY_FAILED = 502 "delivery-failed", "Delivery failed",
        "A sink's receiver did not accept the test message, or a connector's source could not be read. The 'detail' field gives the cause. \
         Check the URL, the receiver's certificate, the secret file and the node's firewall.";
    NO_LEADER = 503 "no-leader", "Cluster has no leader",
        "Electing a leader requires a majority of connected nodes. Until then, reads with \
         consistency=local return the last known state, with its age in the \
         Wardmesh-Last-Contact-Ms header. Sensors spool their events, and no acknowledged data \
         is lost.";
    NOT_INITIALISED = 503 "not-initialised", "Cluster not initialised",
        "The node is running but has no cluster. Run 'wardmesh cluster init' once on one node, \
         or send POST /api/v1/cluster/init from its host.";
    FOUNDING_UNKNOWN = 503 "founding-unknown", "Cluster initialisation not confirmed",
        "The membership was recorded, but the first command timed out and may still be \
         committed. Send the same request to the same node before it restarts. The node returns \
         the admin token once initialisation is confirmed.";
    TOO_STALE = 503 "too-stale", "Data too stale",
        "The last contact with the leader is older than max_staleness. Use another node or \
         increase max_staleness.";
    TIMED_OUT = 503 "timed-out", "Request timed out",
        "The node did not finish in time. A write may still take effect, so check before \
         retrying.";
    MEMBER_UNREACHABLE = 503 "member-unreachable", "Node unreachable",
        "The leader cannot reach the node at its Raft address, or a different node responded. \
         The node must be running with a certificate of this cluster, and all other nodes must \
         be able to reach its raft.advertise address.";
    OVERLOADED = 503 "overloaded", "Node overloaded",
        "The node has reached a limit on concurrent work. Retry after the delay in the \
         Retry-After header.";
    DISK_FULL = 507 "disk-full", "Disk full",
        "The leader's volume is full and no other node can take over, or too many volumes are \
         full to form a majority. Nothing was changed or lost: sensors spool their events and \
         reads continue. Free space on, or enlarge, the volumes named by the 'node-disk-full' \
         finding and the readiness checks; no restart is needed. Retry after the delay in the \
         Retry-After header.";
    UNAVAILABLE = 503 "unavailable", "Temporarily unavailable",
        "The data cannot be read at the moment, for example because of a disk error. Retry after \
         the delay in the Retry-After header, or use another node.";
}

macro_rules! of_queries {
    ($($variant:ident = $name:ident;)*) => {
        /// The kind of a query's error.
        pub(super) const fn of(kind: ErrorKind) -> &'static Kind {
            match kind {
                $(ErrorKind::$variant => &$name,)*
            }
        }

        /// The reverse. `None` for a kind that only HTTP has.
        pub(super) fn in_queries(kind: &Kind) -> Option<ErrorKind> {
            [$(ErrorKind::$variant),*].into_iter().find(|one| of(*one).code == kind.code)
        }
    };
}

of_queries! {
    InvalidParameter = INVALID_PARAMETER;
    UnknownParameter = UNKNOWN_PARAMETER;
    InvalidCursor = INVALID_CURSOR;
    InvalidBody = INVALID_BODY;
    Unauthorized = UNAUTHORIZED;
    Forbidden = FORBIDDEN;
    NotFound = NOT_FOUND;
    Refused = REFUSED;
    Stale = STALE;
    Throttled = THROTTLED;
    BodyTooLarge = BODY_TOO_LARGE;
    Internal = INTERNAL;
    NoLeader = NO_LEADER;
    NotInitialised = NOT_INITIALISED;
    TimedOut = TIMED_OUT;
    Overloaded = OVERLOADED;
    DiskFull = DISK_FULL;
    Unavailable = UNAVAILABLE;
}
