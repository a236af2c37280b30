//! The flags that select devices, for `devices count`, `risks` and saved views. They are frozen: a new field gets a term.

use crate::commands::prelude::*;
use crate::list::{query, repeated};

const IDENTITY: &str = "Filters by identity";
const NETWORK: &str = "Filters by network";
const USE: &str = "Filters by use";
const RISK: &str = "Filters by risk";
const TIME: &str = "Filters by time";

#[derive(clap::Args, Debug, Default)]
#[group(id = "filters")]
#[command(next_help_heading = "Filters (repeat one for OR; different ones combine with AND)")]
pub(crate) struct Filter {
    /// Filter by terms, such as 'site:a,b -tag:spare seen:>3d'; see 'list --fields'
    #[arg(long = "filter", id = "filter", value_name = "TERMS", allow_hyphen_values = true)]
    terms: Vec<String>,
    /// Read the terms' times in this zone, as a saved view does
    #[arg(long, hide = true)]
    filter_tz: Option<String>,
    /// Search any part of a name, address, serial, tag, AE title, vendor or model
    #[arg(short = 'q', long, value_name = "TEXT", allow_hyphen_values = true)]
    search: Option<String>,
    /// Filter by site
    #[arg(long)]
    site: Vec<String>,
    /// Filter by device class, such as ct-scanner or unknown
    #[arg(long, help_heading = IDENTITY)]
    class: Vec<String>,
    /// Filter by category: medical, it, network, building, personal or unknown
    #[arg(long, help_heading = IDENTITY)]
    category: Vec<String>,
    /// Filter by full vendor name, ignoring case
    #[arg(long, help_heading = IDENTITY)]
    vendor: Vec<String>,
    /// Filter by full model name, ignoring case
    #[arg(long, help_heading = IDENTITY)]
    model: Vec<String>,
    /// Filter by firmware version
    #[arg(long, help_heading = IDENTITY)]
    firmware: Vec<String>,
    /// Filter by operating system or its first words, such as Windows
    #[arg(long, help_heading = IDENTITY)]
    os: Vec<String>,
    /// Filter by any software, with or without its version, such as 'OpenSSH 8.9p1'
    #[arg(long, help_heading = IDENTITY)]
    software: Vec<String>,
    /// Filter by vulnerability coverage: checked, partly_checked or not_checked
    #[arg(long, help_heading = RISK)]
    assessment: Vec<String>,
    /// Filter by serial number
    #[arg(long, help_heading = IDENTITY)]
    serial: Vec<String>,
    /// Filter by asset tag
    #[arg(long, help_heading = IDENTITY)]
    asset_tag: Vec<String>,
    /// Filter by host name, with or without its domain
    #[arg(long, help_heading = IDENTITY)]
    hostname: Vec<String>,
    /// Filter by MAC address
    #[arg(long, help_heading = NETWORK)]
    mac: Vec<String>,
    /// Filter by IP address or subnet
    #[arg(long, help_heading = NETWORK)]
    ip: Vec<String>,
    /// Filter by subnet, such as 10.20.1.0/24
    #[arg(long, help_heading = NETWORK)]
    subnet: Vec<String>,
    /// Filter by VLAN ID
    #[arg(long, help_heading = NETWORK)]
    vlan: Vec<String>,
    /// Filter by network zone
    #[arg(long, help_heading = NETWORK)]
    zone: Vec<String>,
    /// Filter by location
    #[arg(long, help_heading = USE)]
    location: Vec<String>,
    /// Filter by owner
    #[arg(long, help_heading = USE)]
    owner: Vec<String>,
    /// Filter by care area
    #[arg(long, help_heading = USE)]
    care_area: Vec<String>,
    /// Filter by the life support label: yes or no
    #[arg(long, help_heading = USE)]
    life_support: Vec<String>,
    /// Filter by the name or address of the switch
    #[arg(long, help_heading = NETWORK)]
    switch: Vec<String>,
    /// Filter by switch port
    #[arg(long, help_heading = NETWORK)]
    port: Vec<String>,
    /// Filter by access point
    #[arg(long, help_heading = NETWORK)]
    access_point: Vec<String>,
    /// Filter by SSID
    #[arg(long, help_heading = NETWORK)]
    ssid: Vec<String>,
    /// Filter by tag
    #[arg(long, help_heading = USE)]
    tag: Vec<String>,
    /// Filter by custom field, as NAME=VALUE
    #[arg(long, help_heading = USE)]
    field: Vec<String>,
    /// Filter by criticality label: low, medium, high or critical
    #[arg(long, help_heading = USE)]
    criticality: Vec<String>,
    /// Filter by lifecycle: discovered, proposed, approved or retired
    #[arg(long, help_heading = USE)]
    lifecycle: Vec<String>,
    /// Filter by service state: in-service, out-of-service or leaving
    #[arg(long, value_name = "STATE", help_heading = USE)]
    service_state: Vec<String>,
    /// Select listed equipment that no sensor has seen (false), or add it (any)
    #[arg(long, value_parser = ["true", "false", "any"], help_heading = USE)]
    seen: Option<String>,
    /// Filter by risk: a minimum score (70), a range (20-60) or a level (high)
    #[arg(long, help_heading = RISK)]
    risk: Vec<String>,
    /// Select devices whose operating system is past its end of life
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true", help_heading = RISK)]
    end_of_life: Option<bool>,
    /// Select devices whose system or model has lost support by this date, or within a span such as 365d
    #[arg(long, value_name = "DATE", help_heading = RISK)]
    support_ends_by: Option<String>,
    /// Select devices seen since this time (2026-01-05T08:00:00Z or -24h)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, help_heading = TIME)]
    seen_since: Option<String>,
    /// Select devices not seen since this time, such as -30d
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, help_heading = TIME)]
    not_seen_since: Option<String>,
    /// Select devices first seen since this time, such as -7d
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, help_heading = TIME)]
    first_seen_since: Option<String>,
    /// Filter by a protocol or port that was served or called, such as dicom or tcp/104
    #[arg(long, help_heading = NETWORK)]
    service: Vec<String>,
    /// Filter by contact with the internet: inbound, outbound or not_seen
    #[arg(long, help_heading = NETWORK)]
    internet: Vec<String>,
    /// Filter by open exposures: yes, exploited, no, or unknown if not fully checked
    #[arg(long, help_heading = RISK)]
    exposed: Vec<String>,
    /// Filter by a remedy's key, such as encrypt:DICOM
    #[arg(long, value_name = "KEY", help_heading = RISK)]
    remedy: Vec<String>,
    /// Select devices that an equipment list has
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true", help_heading = USE)]
    listed: Option<bool>,
    /// Select devices that support life, by label or class
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true", help_heading = USE)]
    vital: Option<bool>,
    /// Select only external hosts, or none of them with --external=false
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true", help_heading = NETWORK)]
    external: Option<bool>,
}

impl Filter {
    /// `seen` is a value of `--seen`.
    pub(crate) fn of_terms(terms: Vec<String>, zone: Option<String>, seen: &str) -> Self {
        Self { terms, filter_tz: zone, seen: Some(seen.to_owned()), ..Self::default() }
    }

    pub(crate) fn query(&self) -> Query {
        let lists = [
            ("site", &self.site),
            ("class", &self.class),
            ("category", &self.category),
            ("vendor", &self.vendor),
            ("model", &self.model),
            ("firmware", &self.firmware),
            ("os", &self.os),
            ("software", &self.software),
            ("assessment", &self.assessment),
            ("serial", &self.serial),
            ("asset_tag", &self.asset_tag),
            ("hostname", &self.hostname),
            ("mac", &self.mac),
            ("ip", &self.ip),
            ("subnet", &self.subnet),
            ("vlan", &self.vlan),
            ("zone", &self.zone),
            ("location", &self.location),
            ("owner", &self.owner),
            ("care_area", &self.care_area),
            ("life_support", &self.life_support),
            ("switch", &self.switch),
            ("port", &self.port),
            ("access_point", &self.access_point),
            ("ssid", &self.ssid),
            ("tag", &self.tag),
            ("field", &self.field),
            ("criticality", &self.criticality),
            ("lifecycle", &self.lifecycle),
            ("service_state", &self.service_state),
            ("risk", &self.risk),
            ("service", &self.service),
            ("internet", &self.internet),
            ("exposed", &self.exposed),
            ("remedy", &self.remedy),
        ];
        let mut query = query([
            ("q", &self.search),
            ("seen", &self.seen),
            ("support_ends_by", &self.support_ends_by),
            ("seen_since", &self.seen_since),
            ("not_seen_since", &self.not_seen_since),
            ("first_seen_since", &self.first_seen_since),
        ]);
        query.extend(lists.into_iter().flat_map(|(name, values)| repeated(name, values)));
        query.extend(crate::commands::lists::terms_query(&self.terms, self.filter_tz.as_ref()));
        let flags = [
            ("end_of_life", self.end_of_life),
            ("listed", self.listed),
            ("vital", self.vital),
            ("external", self.external),
        ];
        query.extend(
            flags.into_iter().filter_map(|(name, wanted)| Some((name, wanted?.to_string()))),
        );
        query
    }

    /// Adds the likely cause of an empty result on standard error.
    pub(crate) fn explain_empty(&self, client: &Client) {
        let first = client.get(
            "/api/v1/devices",
            &query([
                ("limit", &Some("1".to_owned())),
                ("seen", &self.seen.as_ref().map(|_| "any".to_owned())),
            ]),
        );
        if first.is_ok_and(|page| page["data"][0].is_null() && page["page"]["next"].is_null()) {
            note("note: no sensor has reported a device yet; check `wardmesh sensors list`");
        } else if !self.field.is_empty() {
            note(
                "note: a field matches its value as stored; see `wardmesh fields list` and `wardmesh devices count --by field`",
            );
        } else if !self.switch.is_empty() || !self.port.is_empty() {
            note(
                "note: only devices with a reported attachment can match; see `wardmesh devices count --by switch`",
            );
        } else if !self.zone.is_empty() {
            note("note: zones come from configured networks; see `wardmesh networks list`");
        } else if [&self.vendor, &self.model, &self.firmware, &self.serial, &self.hostname]
            .iter()
            .any(|one| !one.is_empty())
        {
            note(
                "note: filters match whole values; use --search for parts, or see `wardmesh devices count --by FIELD`",
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::Args;

    #[test]
    fn the_flags_are_the_released_ones() {
        let released = "filter filter-tz search site class category vendor model firmware os software assessment serial \
            asset-tag hostname mac ip subnet vlan zone location owner care-area life-support switch port \
            access-point ssid tag field criticality lifecycle service-state seen risk end-of-life \
            support-ends-by seen-since not-seen-since first-seen-since service internet exposed remedy listed \
            vital external";
        let command = super::Filter::augment_args(clap::Command::new("list"));
        let flags: Vec<_> = command.get_arguments().filter_map(clap::Arg::get_long).collect();
        assert_eq!(flags.join(" "), released, "give a new field a term, and no flag");
    }
}
