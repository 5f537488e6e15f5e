"""The requests that a Eureka server and an agent both get. Each row begins with an empty registry.

A step is "METHOD PATH", or that and a body. The path is below /eureka. A GET is sent twice, for JSON and for XML.
"""

from dataclasses import dataclass, field
from typing import Any

# The host "operator" of stage.py. Agents probe the registered ports, so the address has to be in the check's network.
ADDRESS = "10.0.0.2"
ABSENT = object()
MY_OWN = {"@class": "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo", "name": "MyOwn"}
AMAZON = {"@class": "com.netflix.appinfo.AmazonInfo", "name": "Amazon", "metadata": {"instance-id": "i-123", "availability-zone": "eu-1a"}}

Step = str | tuple[str, object]


def instance(name: object = "one", app: str = "WEB", **changes: object) -> dict[str, Any]:
    fields = {
        "instanceId": name, "app": app, "hostName": "host", "ipAddr": ADDRESS, "status": "UP", "overriddenStatus": "UNKNOWN",
        "port": {"$": 8080, "@enabled": "true"}, "securePort": {"$": 443, "@enabled": "false"},
        "vipAddress": app.lower(), "secureVipAddress": app.lower(), "countryId": 1, "dataCenterInfo": MY_OWN,
        "leaseInfo": {"renewalIntervalInSecs": 30, "durationInSecs": 900}, "metadata": {"management.port": "8080"},
        "homePageUrl": "http://host:8080/", "statusPageUrl": "http://host:8080/info", "healthCheckUrl": "http://host:8080/health",
        "isCoordinatingDiscoveryServer": "false", "lastUpdatedTimestamp": "1000", "lastDirtyTimestamp": "1000",
    }
    return {"instance": {key: value for key, value in (fields | changes).items() if value is not ABSENT}}


def register(name: object = "one", app: str = "WEB", **changes: object) -> Step:
    return f"POST apps/{app}", instance(name, app, **changes)


def batch(*items: dict[str, object]) -> Step:
    common = {"appName": "WEB", "id": "one", "lastDirtyTimestamp": 1000, "status": "UP"}
    return "POST peerreplication/batch/", {"replicationList": [common | item for item in items]}


XML = f"""<instance><instanceId>one</instanceId><app>WEB</app><hostName>host</hostName><ipAddr>{ADDRESS}</ipAddr><status>UP</status>
<overriddenstatus>UNKNOWN</overriddenstatus><port enabled="true">8080</port><securePort enabled="false">443</securePort>
<vipAddress>web</vipAddress><dataCenterInfo class="{MY_OWN["@class"]}"><name>MyOwn</name></dataCenterInfo>
<leaseInfo><renewalIntervalInSecs>30</renewalIntervalInSecs><durationInSecs>900</durationInSecs></leaseInfo>
<metadata><note>a &amp; b</note></metadata><lastDirtyTimestamp>1000</lastDirtyTimestamp></instance>"""

READ = "GET apps/WEB/one"
HEARTBEAT = "PUT apps/WEB/one?status=UP&lastDirtyTimestamp=1000"
DRAIN = "PUT apps/WEB/one/status?value=OUT_OF_SERVICE"
REPLICATED = {"action": "Register", "instanceInfo": instance()["instance"]}

# Keys are first cells of "Differences from Eureka" in docs/reference/eureka.md. A value is a pattern for the ends of the lines that
# the difference causes, which responses.py writes as "METHOD PATH: FORMAT FIELD: EUREKA'S VALUE != ROLLCALL'S VALUE".
Differences = dict[str, str]

IN_ANY_ROW: Differences = {
    "the times in `leaseInfo`, and `lastUpdatedTimestamp`": r"/(registration|lastRenewal|serviceUp|eviction|lastUpdated)Timestamp: .*",
    "`actionType` outside of a delta": r'GET (?!apps/delta).*/actionType: "MODIFIED" != "ADDED"',
    "the status of a single instance in XML": r'xml /instance/status: "DOWN" != "(OUT_OF_SERVICE|UNKNOWN)"',
}
NO_ID = {"a registration without `instanceId`": r'/instanceId: absent != "(host|i-123)"'}
NO_METADATA = {"empty metadata": r'/metadata: absent != \{}|/metadata/@class: "java.util.Collections\$EmptyMap" != absent'}
STRICTER = {"an unknown `status`, or a port that is no number": "status: 204 != 400"}
MORE_LENIENT = {"`dataCenterInfo` without `@class`, or `port` as a plain number": "status: 400 != 204"}


@dataclass(frozen=True)
class Row:
    title: str
    steps: list[Step]
    differences: Differences = field(default_factory=dict)


ROWS = [
    # Reads
    Row("an empty registry", ["GET apps", "GET apps/WEB", READ, "GET instances/one", "GET vips/web", "GET svips/web"]),
    Row("all reads", [register(), register("two", status="DOWN"), register("three", "DB"),
                      "GET apps", "GET apps/", "GET apps/WEB", READ, "GET instances/three", "GET vips/web", "GET svips/db"]),
    Row("an application in lower case", [register(app="web"), "GET apps/web", "GET apps/web/one", "PUT apps/web/one", "DELETE apps/web/one"]),
    Row("an application that is no DNS label", [register(app="MY_APP.V2"), "GET apps", "GET apps/MY_APP.V2", "GET vips/my_app.v2"]),
    Row("virtual addresses", [register(vipAddress="web,Shop", secureVipAddress="safe"),
                              "GET vips/web", "GET vips/Shop", "GET vips/shop", "GET vips/safe", "GET svips/safe", "GET svips/web"]),
    Row("unknown things", [register(), "GET apps/DB", "GET apps/WEB/two", "GET apps/DB/one", "GET instances/two", "GET nothing",
                           "PUT apps/WEB/two", "PUT apps/DB/one", "DELETE apps/WEB/two", "DELETE apps/DB/one",
                           "PUT apps/WEB/two/status?value=OUT_OF_SERVICE", "DELETE apps/WEB/two/status", "PUT apps/WEB/two/metadata?a=b"]),
    Row("an id in another case", [register(), "GET apps/WEB/ONE", "PUT apps/WEB/ONE", register("ONE"), "DELETE apps/WEB/ONE", READ],
        {"ids that differ only in case": "ONE: .* status: 404 != 200|one: .* status: 200 != 404"}),
    Row("the prefix v2", [register(), "GET v2/apps/WEB"]),
    Row("other routes", ["GET apps?regions=west", "PUT asg/group/status?value=DISABLED"],
        {"`regions`, `asg`, the dashboard": "PUT asg.* status: 400 != 404"}),
    Row("a delta", ["GET apps", register(app="DELTA"), register("two", "DELTA"), "GET apps/delta",
                    "PUT apps/DELTA/one/status?value=OUT_OF_SERVICE", "DELETE apps/DELTA/two", "GET apps/delta"]),

    # Registrations
    Row("few fields", [("POST apps/WEB", {"instance": {"app": "WEB", "hostName": "host", "ipAddr": ADDRESS, "dataCenterInfo": MY_OWN,
                                                       "lastDirtyTimestamp": "1000"}}), "GET apps/WEB"],
        NO_ID | NO_METADATA
        | {"a registration without `port` or `securePort`": r'"?700[12]"? != "?0"?|/port/@enabled: "true" != "false"'}),
    Row("no lastDirtyTimestamp", [register(lastDirtyTimestamp=ABSENT), "PUT apps/WEB/one", HEARTBEAT]),
    Row("empty texts", [register(overriddenStatus="", homePageUrl="", secureHealthCheckUrl="", secureVipAddress="", appGroupName=""), READ],
        {"an empty name or URL in an instance": '(Url|Address|Name): "" != absent'}),
    Row("zeros", [register(countryId=0, leaseInfo={"renewalIntervalInSecs": 0, "durationInSecs": 0}), READ]),
    Row("a status in lower case", [register(status="down"), READ], {"a `status` in lower case": '/status: "UNKNOWN" != "DOWN"'}),
    Row("an instance as Eureka lists it", [register(sid="na", actionType="ADDED", metadata={"@class": "java.util.Collections$EmptyMap"}), READ],
        NO_METADATA),
    Row("nulls", [register(appGroupName=None, asgName=None, secureHealthCheckUrl=None, homePageUrl=None, actionType=None, sid=None), READ]),
    Row("no metadata", [register(metadata={}), register("two", metadata=ABSENT), "GET apps/WEB"], NO_METADATA),
    Row("numbers as strings", [register(port={"$": "8080", "@enabled": "true"}, countryId="2",
                                        leaseInfo={"renewalIntervalInSecs": "20", "durationInSecs": "800"}), READ]),
    Row("numbers and booleans without quotes", [register(port={"$": 8080, "@enabled": True}, lastDirtyTimestamp=1000,
                                                         isCoordinatingDiscoveryServer=False, metadata={"size": 3, "new": True}), READ]),
    Row("an unknown field", [register(colour="red"), READ]),
    Row("a group and a secure URL", [register(appGroupName="SHOP", secureHealthCheckUrl="https://host/health"), READ]),
    Row("secure ports", [register(securePort={"$": 8443, "@enabled": "true"}),
                         register("two", securePort={"$": 8443, "@enabled": "true"}, port={"$": 80, "@enabled": "false"}), "GET apps/WEB"]),
    Row("each status", [*(register(status.lower(), status=status) for status in ("UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN")),
                        "GET apps"]),
    Row("overriddenStatus", [register(overriddenStatus="OUT_OF_SERVICE"), READ]),
    Row("overriddenstatus", [register(overriddenStatus=ABSENT, overriddenstatus="OUT_OF_SERVICE"), READ]),
    Row("Amazon", [register(dataCenterInfo=AMAZON), READ]),
    Row("Amazon without instanceId", [register(ABSENT, dataCenterInfo=AMAZON), "GET apps/WEB/i-123", "PUT apps/WEB/i-123"], NO_ID),
    Row("no instanceId", [register(ABSENT), "GET apps/WEB/host", "PUT apps/WEB/host", "DELETE apps/WEB/host"], NO_ID),
    Row("an id with colons", [register("Host.example:web:8080"), "GET apps/WEB/Host.example:web:8080", "GET instances/Host.example%3Aweb%3A8080",
                              "PUT apps/WEB/Host.example%3Aweb%3A8080", "DELETE apps/WEB/Host.example%3Aweb%3A8080", "GET apps/WEB"]),
    Row("an id with other characters", [register("a b+ü"), "GET apps/WEB/a%20b+%C3%BC", "PUT apps/WEB/a%20b%2B%C3%BC"]),
    Row("a placeholder in ipAddr", [register(ipAddr="0.0.0.0", hostName=ADDRESS), READ]),
    *(Row(f"the instance-id '{own}' under MyOwn",
          [("POST apps/WEB", XML.replace("<instanceId>one</instanceId>", "")
            .replace("</name>", f"</name><metadata><instance-id>{own}</instance-id></metadata>")), "PUT apps/WEB/host", "DELETE apps/WEB/host"])
      for own in ("own", "")),
    Row("a fraction, and ports as Python has them", [register(lastDirtyTimestamp=1000.5, port={"$": 8080, "@enabled": 1},
                                                              securePort={"$": -1, "@enabled": 0}), READ, HEARTBEAT]),
    Row("escaped keys in XML", [("POST apps/WEB", XML.replace("<note>a &amp; b</note>", "<a__b>1</a__b><c_-d>2</c_-d>")), READ],
        {"metadata in XML": r"xml /instance/metadata/a__?b: .*"}),
    Row("XML", [("POST apps/WEB", XML), READ]),
    Row("a second registration", [register(), register(lastDirtyTimestamp="2000", metadata={"new": "yes"}), READ]),
    Row("an outdated registration", [register(), register(lastDirtyTimestamp="500", metadata={"old": "yes"}), READ]),
    Row("UP to DOWN and back", [register(), register(status="DOWN", lastDirtyTimestamp="2000"), READ, register(lastDirtyTimestamp="3000"), READ]),
    Row("UP to OUT_OF_SERVICE", [register(), register(status="OUT_OF_SERVICE", lastDirtyTimestamp="2000"), READ]),

    # Invalid registrations
    *(Row(f"no {name}", [register(**{name: ABSENT}), "GET apps"]) for name in ("hostName", "ipAddr", "dataCenterInfo")),
    Row("no app", [("POST apps/WEB", {"instance": instance()["instance"] | {"app": None}}), "GET apps"]),
    Row("an empty hostName", [register(hostName=""), "GET apps"]),
    Row("no name of the data center", [register(dataCenterInfo={"@class": MY_OWN["@class"]}), "GET apps"]),
    Row("no class of the data center", [register(dataCenterInfo={"name": "MyOwn"})], MORE_LENIENT),
    Row("another app than in the path", [("POST apps/DB", instance()), "GET apps"]),
    Row("an unknown status", [register(status="SLEEPY")], STRICTER),
    Row("a port that is no number", [register(port={"$": "http", "@enabled": "true"})], STRICTER),
    Row("a port without an object", [register(port=8080)], MORE_LENIENT),
    Row("broken bodies", [("POST apps/WEB", '{"instance":'), ("POST apps/WEB", "<instance>"), ("POST apps/WEB", {}), "GET apps"]),

    # Heartbeats and cancellations
    Row("heartbeats", [register(), HEARTBEAT, "PUT apps/WEB/one", "PUT apps/WEB/one?status=DOWN&lastDirtyTimestamp=1000", READ]),
    Row("an older heartbeat", [register(), "PUT apps/WEB/one?status=UP&lastDirtyTimestamp=500", READ]),
    Row("a newer heartbeat", [register(), "PUT apps/WEB/one?status=UP&lastDirtyTimestamp=2000", READ]),
    Row("a heartbeat while DOWN", [register(status="DOWN"), HEARTBEAT, READ]),
    Row("a heartbeat while UNKNOWN", [register(status="UNKNOWN"), HEARTBEAT, READ]),
    Row("a cancellation", [register(), "DELETE apps/WEB/one", READ, "GET apps/WEB", "GET apps", HEARTBEAT, "DELETE apps/WEB/one"]),

    # Overrides
    Row("an override", [register(), DRAIN, "GET apps", HEARTBEAT, register(lastDirtyTimestamp="2000"), READ]),
    Row("an override and a reported DOWN", [register(), DRAIN, register(status="DOWN", lastDirtyTimestamp="2000"), READ]),
    Row("an override ends with UP", [register(), DRAIN, "DELETE apps/WEB/one/status?value=UP", READ, HEARTBEAT]),
    Row("an override ends with a cancellation", [register(), DRAIN, "DELETE apps/WEB/one", register(), READ]),
    Row("an override ends without a value", [register(), DRAIN, "DELETE apps/WEB/one/status", READ, HEARTBEAT]),
    Row("the end of no override", [register(), "DELETE apps/WEB/one/status", READ]),
    Row("an override with UP", [register(), DRAIN, "PUT apps/WEB/one/status?value=UP", READ]),
    *(Row(f"an override with {status}", [register(), f"PUT apps/WEB/one/status?value={status}", READ])
      for status in ("DOWN", "STARTING")),
    Row("an invalid override", [register(), "PUT apps/WEB/one/status?value=SLEEPY", "PUT apps/WEB/one/status", READ],
        {"an override without a valid `value`": "status: 500 != 400"}),

    # Metadata
    Row("added metadata", [register(), "PUT apps/WEB/one/metadata?management.port=9090&note=a%20%26+b&lanes=a;b&empty=", READ, HEARTBEAT]),
    Row("metadata with a meaning", [register(metadata={"zone": "eu-1", "weight": "7", "secure": "true"}), READ]),
    Row("awkward values", [register(metadata={"markup": "<a b=\"c\">&']]>", "letters": "ü€", "lines": "a\nb", "empty": ""}), READ]),
    Row("a key with an underscore", [register(metadata={"a_b": "c"}), READ], {"metadata in XML": r"xml /instance/metadata/a__?b: .*"}),

    # Replication
    Row("a batch", [batch(REPLICATED, {"action": "Heartbeat"}, {"action": "StatusUpdate", "status": "OUT_OF_SERVICE"}), READ,
                    batch({"action": "DeleteStatusOverride"}), READ, batch({"action": "Cancel"}), READ]),
    Row("a batch for an unknown instance", [batch(*({"action": each} for each in ("Heartbeat", "StatusUpdate", "DeleteStatusOverride", "Cancel")))]),
    Row("a batch with a newer heartbeat", [batch(REPLICATED, {"action": "Heartbeat", "lastDirtyTimestamp": 2000})]),
    Row("a batch with an older heartbeat", [batch(REPLICATED, {"action": "Heartbeat", "lastDirtyTimestamp": 500})],
        {"replication": "/statusCode: 409 != 200|/responseEntity/.* != absent"}),
    Row("a batch that cancels a direct registration", [register(), batch({"action": "Cancel"}), READ],
        {"a replicated `Cancel` for an instance that has registered directly": "GET .* status: 404 != 200"}),
    Row("an empty batch", [batch()]),
]
