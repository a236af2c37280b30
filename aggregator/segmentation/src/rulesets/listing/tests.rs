//! Invented listings in each product's layout: whole, disabled, cut short and monitoring.

use super::*;

const DIGEST: &str = "wardmesh-0123456789abcdef";

/// The format, the mode and the parts in force of the export that a listing has.
fn found(listing: &str) -> String {
    let listing = Listing::read(&listing.replace("DIGEST", DIGEST)).unwrap();
    listing.find(DIGEST).map_or_else(String::new, |one| {
        let mode = if one.is_monitoring { "monitor" } else { "enforce" };
        format!("{} {mode} {}/{}", one.format.name, one.parts.0, one.parts.1)
    })
}

/// Two rules, of which `disable` takes the first out of force. No listing that ends before `last` is whole.
#[track_caller]
fn check(whole: &str, format: &str, disable: (&str, &str), last: &str) {
    for text in [whole.to_owned(), whole.replace('\n', "\r\n")] {
        assert_eq!(found(&text), format!("{format} enforce 2/2"));
    }
    assert!(whole.contains(disable.0));
    assert_eq!(found(&whole.replacen(disable.0, disable.1, 1)), format!("{format} enforce 1/2"));
    assert_eq!(found(&whole.replace("DIGEST", "wardmesh-3210456789abcdef")), "");
    for end in 0..whole.rfind(last).unwrap() + last.len() {
        assert!(!found(&whole[..end]).ends_with(" 2/2"), "{}", &whole[..end]);
    }
}

#[test]
fn an_nftables_table_counts_only_whole_and_awake() {
    let whole = "table inet wards {\n\tset devices_ipv4 {\n\t\ttype ipv4_addr\n\t\telements = { 10.1.4.21,\n\t\t\t     10.1.4.22 }\n\t}\n\n\
        \tchain inbound_ipv4 {\n\t\ttcp dport 445 counter packets 0 bytes 0 drop comment \"any\"\n\t}\n\n\
        \tchain forward {\n\t\tcounter packets 0 bytes 0 comment \"DIGEST-nftables\"\n\t\tip daddr @devices_ipv4 jump inbound_ipv4\n\t}\n}\n";
    let dormant = "table inet other {\n\tflags dormant\n}\n";
    let monitoring = whole.replace("drop", "return");
    for (listing, expected) in [
        (whole.to_owned(), "nftables enforce 1/1"),
        (format!("{dormant}{whole}{dormant}"), "nftables enforce 1/1"),
        (whole.replace("DIGEST-nftables", "DIGEST"), "nftables enforce 1/1"),
        (monitoring.replace("-nftables", "-nftables-monitor"), "nftables monitor 1/1"),
        (whole.replacen("{\n", "{\n\tflags dormant\n", 1), ""),
        (whole[..whole.find("ip daddr").unwrap()].to_owned(), ""),
        (monitoring, ""),
        (String::new(), ""),
    ] {
        assert_eq!(found(&listing), expected, "{listing}");
    }
}

#[test]
fn suricata_needs_every_rule_of_its_file() {
    let rule = |part| {
        format!(
            "drop tcp any any -> [10.1.4.21] 445 (msg:\"WARDMESH p forbidden inbound tcp\"; metadata:wardmesh_stamp DIGEST-suricata-{part}; sid:1; rev:1;)\n"
        )
    };
    let whole = rule("1of2") + &rule("2of2");
    check(&whole, "suricata", ("drop", "# drop"), ";)");
    let alerting = whole.replace("drop", "alert");
    assert_eq!(found(&alerting), "");
    assert_eq!(found(&alerting.replace("-suricata", "-suricata-monitor")), "suricata monitor 2/2");
}

const IOS_LISTS: &str = "ip access-list extended WARD-IN
 10 deny tcp 10.1.4.0 0.0.0.255 10.1.3.0 0.0.0.255 eq 445
 20 remark DIGEST-cisco-acl-1of2
 20 permit ip any any
ipv6 access-list WARD-OUT6
 sequence 10 deny tcp any FD01::/64 eq 445
 sequence 20 remark DIGEST-cisco-acl-2of2
 sequence 30 permit ipv6 any any
";

#[test]
fn an_ios_list_needs_its_denials_and_a_binding_if_the_interfaces_are_shown() {
    let interface = "core#show running-config\n!\ninterface Vlan20\n ip address 10.1.4.1 255.255.255.0\n ip access-group WARD-IN in\n ipv6 traffic-filter WARD-OUT6 out\n!\n";
    let whole = format!("{interface}{IOS_LISTS}");
    check(&whole, "cisco-acl", (" ip access-group WARD-IN in\n", ""), "2of2");
    check(IOS_LISTS, "cisco-acl", ("10 deny", "10 permit"), "2of2");
    let monitoring = whole.replace("deny", "permit").replace("-cisco-acl", "-cisco-acl-monitor");
    assert_eq!(found(&monitoring), "cisco-acl monitor 2/2");
}

#[test]
fn an_earlier_stamp_has_the_format_of_its_layout_and_needs_a_denial() {
    let list = "ip access-list extended A\n remark DIGEST\n permit icmp any any\n deny ip any host 10.1.4.21\n";
    assert_eq!(found(list), "cisco-acl enforce 1/1");
    assert_eq!(found(&list[..list.find(" deny").unwrap()]), "");
    assert_eq!(
        found("access-list 101 remark DIGEST\naccess-list 101 deny ip any any\n"),
        "cisco-acl enforce 1/1"
    );
    assert!(
        !Listing::read(&list.replace("DIGEST", DIGEST)).unwrap().find(DIGEST).unwrap().is_corrected
    );
}

fn both(rule: impl Fn(&str) -> String) -> String {
    rule("DIGEST-aerleon-stateful-1of2") + &rule("DIGEST-aerleon-stateful-2of2")
}

/// Aerleon names a service after the first rule that has it.
const SERVICE: &str = "service-DIGEST-aerleon-stateful-1of2-tcp";

#[test]
fn pan_os_shows_the_names_of_its_enabled_denying_rules_in_every_layout() {
    let running = both(|name| {
        format!(
            "\"{name}; index: 1\" {{\n        from any;\n        source any;\n        to any;\n        destination 10.1.4.0/24;\n        \
            application/service [0:any/tcp/any/445 1:any/tcp/any/3389 ];\n        action deny;\n        icmp-unreachable: no\n        terminal no;\n}}\n\n"
        )
    });
    check(&running, "aerleon-stateful", ("action deny", "action allow"), "}");
    let configuration = both(|name| {
        format!(
            "{name} {{\n  target {{\n    negate no;\n  }}\n  service {SERVICE};\n  action deny;\n  disabled no;\n}}\n"
        )
    });
    check(
        &format!("rules {{\n{configuration}"),
        "aerleon-stateful",
        ("disabled no", "disabled yes"),
        "}",
    );
    let commands = both(|name| {
        let rule = format!("set rulebase security rules {name}");
        format!("{rule} service {SERVICE}\n{rule} disabled no\n{rule} action deny\n")
    });
    check(&commands, "aerleon-stateful", ("disabled no", "disabled yes"), "deny");
    let xml = both(|name| {
        format!(
            "<entry name=\"{name}\" uuid=\"1\"><service><member>{SERVICE}</member></service><action>deny</action><disabled>no</disabled></entry>"
        )
    });
    check(&xml, "aerleon-stateful", (">no<", ">yes<"), "</entry>");
}

#[test]
fn aruba_shows_the_stamp_in_the_aliases_of_a_roles_rules() {
    let rows = both(|name| {
        format!("1         any     {name}_dst  tcp 445               deny             Low    4\n")
    });
    let rights = format!(
        "Derived Role = 'pumps'\n\naccess-list List\n----------------\nPosition  Name   Type     Location\n3         wards  session\n\nwards\n-----\n\
        Priority  Source  Destination  Service  Application  Action  TimeRange  Queue  IPv4/6\n{rows}"
    );
    check(&rights, "aerleon-stateful", ("deny", "permit"), "deny");
    let aliases = both(|name| format!("netdestination {name}_dst\n    host 10.1.4.21\n!\n"));
    let rules = both(|name| format!("    any alias {name}_dst tcp 445 deny\n"));
    let role =
        "user-role pumps\n    access-list session global-sacl\n    access-list session wards\n!\n";
    let configuration = format!("{aliases}ip access-list session wards\n{rules}!\n{role}");
    check(&configuration, "aerleon-stateful", ("deny", "permit"), "deny");
    assert_eq!(found(&configuration.replace("    access-list session wards\n", "")), "");
}

#[test]
fn a_fortios_policy_counts_only_if_it_is_enabled_and_denies() {
    let policy = "config firewall policy\n    edit 103\n        set name \"wm-1\"\n        set srcintf \"others\"\n        set comments \"DIGEST\"\n    next\nend\n";
    assert_eq!(found(policy), "aerleon-stateful enforce 1/1");
    for line in ["set status disable", "set action accept"] {
        assert_eq!(found(&policy.replace("set name", &format!("{line}\n        set name"))), "");
    }
    assert_eq!(found(&policy[..policy.find("next").unwrap()]), "");
}
