#!/bin/sh
# Writes an invitation into the volume of each agent that has not joined yet, and a token for Prometheus. It acts with the key of a voter.
set -eu
umask 077

has_joined() { [ -e "/agents/$1/rollcall/identity/ca.crt" ]; }

as_voter() {
    for voter in voter-1 voter-2 voter-3; do
        identity=/agents/$voter/rollcall/identity
        has_joined "$voter" && rollcall "$@" --endpoints "https://$voter:2379" \
            --cacert "$identity/ca.crt" --cert "$identity/own.crt" --key "$identity/own.key" && return
    done
}

# invite NAME OPTION...: the name lets an agent return whose volume was lost.
invite() {
    until has_joined "$1"; do
        if as_voter invite --name "$@" >"/agents/$1/invitation.new"; then
            mv "/agents/$1/invitation.new" "/agents/$1/invitation"
            echo "invited $1"
            return
        fi
        sleep 1
    done
}

until has_joined voter-1 || has_joined voter-2 || has_joined voter-3; do sleep 1; done
invite web-1 --services web
invite web-2 --services web
invite orders --services orders
invite gateway
invite envoy
invite prometheus
invite voter-1 --voter
invite voter-2 --voter
invite voter-3 --voter

# Prometheus runs as another user than the agents.
umask 022
token=/agents/prometheus/monitor.token
until [ -e "$token" ]; do
    if as_voter token create monitor --lookups >"$token.new"; then
        mv "$token.new" "$token"
    else
        sleep 1
    fi
done
