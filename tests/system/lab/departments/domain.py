"""A Samba domain controller, and a file server that is a member of its domain."""

from canaries import DOMAIN_PASSWORD, USER
from hospital import Hospital
from truth import BY_NAME

from departments.infrastructure import REALM, start_ssh

WORKGROUP = "HOSPITAL"
MEMBER = f"""[global]
security = ads
realm = {REALM.upper()}
workgroup = {WORKGROUP}
idmap config * : range = 10000-99999
[letters]
path = /srv/letters
read only = no
"""


def start(hospital: Hospital) -> None:
    controller = hospital.boot("dc01")
    if controller.is_first_boot:
        controller.run("rm /etc/samba/smb.conf")
        controller.run(
            f"samba-tool domain provision --realm {REALM} --domain {WORKGROUP} --adminpass {DOMAIN_PASSWORD}"
        )
        controller.run(f"samba-tool user create {USER} {DOMAIN_PASSWORD}")
    controller.start("samba --foreground --debug-stdout", port=389)
    # Samba can open that port for UDP long before it does for TCP.
    controller.eventually("ldapsearch -x -H ldap://127.0.0.1 -s base")
    controller.eventually(f"smbclient //dc01/sysvol -U {USER}%{DOMAIN_PASSWORD} -c ls")
    start_ssh(controller)

    files = hospital.boot("files01")
    files.write("/etc/hosts", f"127.0.0.1 localhost\n{BY_NAME['files01'].address()} files01.{REALM} files01\n")
    files.eventually(f"host -t SRV _ldap._tcp.{REALM}")
    files.eventually(f"smbclient --no-pass --list dc01.{REALM}")
    if files.is_first_boot:
        files.write("/etc/samba/smb.conf", MEMBER)
        files.run("mkdir -m 777 /srv/letters")
        files.eventually(f"net ads join -U Administrator%{DOMAIN_PASSWORD}")
    files.run("mkdir -p /run/samba")
    files.start("winbindd --foreground --debug-stdout")
    files.start("nmbd --foreground --debug-stdout", port=137)
    files.start("smbd --foreground --debug-stdout", port=445)
    files.eventually("wbinfo --ping-dc")
    start_ssh(files)
