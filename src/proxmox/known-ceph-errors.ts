/**
 * The entries of `knownErrors` for Ceph and its disks. Each has a pattern for Proxmox's message, the code of our
 * explanation, and an example message. The first match wins, and named groups fill the explanation's placeholders.
 */
import type { SharedErrorCode } from '../core/errors.ts'
export const knownCephErrors: readonly [message: RegExp, code: SharedErrorCode, example: string][] = [
  // Ceph isn't set up or doesn't respond.
  [
    /binary not installed: \S*ceph|Ceph \w+ required - please run/,
    'pve-ceph-not-installed',
    'binary not installed: /usr/bin/ceph-mon',
  ],
  [
    /pveceph configuration not (?:initialized|enabled)/,
    'pve-ceph-not-initialized',
    "pveceph configuration not initialized - missing '/etc/pve/ceph.conf'",
  ],
  [
    /rados_connect failed - No such file|ceph not fully configured/,
    'pve-ceph-no-monitor',
    'rados_connect failed - No such file or directory',
  ],
  [
    /Could not connect to ceph cluster|rados_connect failed - Connection timed out/,
    'pve-ceph-no-answer',
    'Could not connect to ceph cluster despite configured monitors',
  ],
  // Monitors, managers and other daemons.
  [
    /(?:No active IP found for the requested ceph public|No address from ceph \w+) network ['(](?<network>[^')]+)[')] (?:found )?on node '(?<node>[\w-]+)'/,
    'pve-ceph-no-address',
    "No active IP found for the requested ceph public network '10.0.0.0/24' on node 'pve1'",
  ],
  [
    /Multiple IPs for ceph public network '(?<network>[^']+)' detected on (?<node>[\w-]+)/,
    'pve-ceph-several-addresses',
    "Multiple IPs for ceph public network '10.0.0.0/24' detected on pve1:",
  ],
  [
    /monitor IP '(?<address>[^']+)' not configured or up on (?<node>[\w-]+)/,
    'pve-ceph-wrong-address',
    "Specified monitor IP '10.0.0.9' not configured or up on pve1!",
  ],
  [
    /monitor (?:address |filesystem )?'[^']+' already (?:in use|exist)/,
    'pve-ceph-monitor-exists',
    "monitor address '10.0.0.1' already in use",
  ],
  [/can't remove last monitor/, 'pve-ceph-last-monitor', "can't remove last monitor"],
  [
    /(?:manager|MDS) directory '[^']+' already exists|MDS '[^']+' already referenced/,
    'pve-ceph-service-exists',
    "ceph manager directory '/var/lib/ceph/mgr/ceph-pve1' already exists",
  ],
  [
    /monitor filesystem '[^']+' does not exist|no such monitor id|(?:manager|MDS) directory '[^']+' not found/,
    'pve-ceph-no-such-service',
    "monitor filesystem '/var/lib/ceph/mon/ceph-pve2' does not exist on this node",
  ],
  [
    /systemctl \w+ (?<unit>ceph[\w@.-]*)' failed/,
    'pve-ceph-service-failed',
    "command '/bin/systemctl restart ceph-osd@7' failed: exit code 1",
  ],
  [
    /refusing rolling restart/,
    'pve-ceph-unhealthy',
    'Ceph cluster has blocking HEALTH_WARN issues, refusing rolling restart',
  ],
  // Disks and OSDs (the daemons that each serve one disk).
  [
    /not a valid block device|no such block device|got unusual device path|unable to get device info for/,
    'pve-ceph-no-such-disk',
    'not a valid block device',
  ],
  [
    /(?:device|disk\/partition) '(?<disk>[\w/.-]+)' (?:is already in use|is mounted|has a holder)/,
    'pve-ceph-disk-in-use',
    "device '/dev/sdb' is already in use",
  ],
  [
    /error wiping '(?<disk>[\w/.-]+)'/,
    'pve-ceph-wipe-failed',
    "error wiping '/dev/sdb': wipefs: error: Device or resource busy",
  ],
  [
    /is smaller than requested size|no ceph vg found on|cannot use '[^']+' for '(?:osd-)?(?:db|wal)'/,
    'pve-ceph-unsuited-db-disk',
    "no ceph vg found on '/dev/sdc'",
  ],
  [
    /ceph-volume lvm (?:create|batch|zap) [^\n]*failed/,
    'pve-ceph-volume-failed',
    "command 'ceph-volume lvm create --data /dev/sdb' failed: exit code 1",
  ],
  [/no such OSD '|osd\.\d+ does not exist/, 'pve-ceph-no-such-osd', "no such OSD '7'"],
  [
    /OSD (?<osd>osd\.\d+) does not belong to node (?<node>[\w-]+)/,
    'pve-ceph-osd-elsewhere',
    'OSD osd.3 does not belong to node pve2!',
  ],
  [
    /OSD '(?<id>\d+)' not found in 'ceph-volume lvm list'/,
    'pve-ceph-osd-without-lvm',
    "OSD '0' not found in 'ceph-volume lvm list' on node 'pve1'.",
  ],
  [/osd is in use \(in == 1\)/, 'pve-ceph-osd-in', 'osd is in use (in == 1)'],
  [/osd is still running \(up == 1\)/, 'pve-ceph-osd-up', 'osd is still running (up == 1)'],
  // Pools and the Proxmox storages that use them.
  [
    /^storage ID '(?<storage>[^']+)' contains illegal characters/,
    'pve-ceph-storage-name',
    "storage ID '1vms' contains illegal characters",
  ],
  [
    /for ceph pool '(?<pool>[\w.-]+)' failed: .*already defined/,
    'pve-ceph-storage-exists',
    "adding PVE storage for ceph pool 'vms' failed: … already defined",
  ],
  [
    /pg_num \d+ size \d+ .*mon_max_pg_per_osd/,
    'pve-ceph-too-many-pgs',
    'pg_num 1024 size 3 would mean 3459 total pgs, which exceeds max 750 (mon_max_pg_per_osd 250 * num_in_osds 3)',
  ],
  [/Could not set: (?<settings>[\w, ]+)/, 'pve-ceph-pool-settings', 'Could not set: min_size'],
  [/unrecognized pool '(?<pool>[^']+)'/, 'pve-ceph-no-such-pool', "mon_cmd failed - unrecognized pool 'vms'"],
  [
    /ceph pool '(?<pool>[^']+)' still in use by storage '(?<storage>[\w.-]+)'/,
    'pve-ceph-pool-in-use',
    "ceph pool 'vms' still in use by storage 'vms'",
  ],
  // CephFS and its metadata servers (MDS).
  [/no (?:running|standby) Metadata Server/, 'pve-ceph-fs-no-mds', 'no running Metadata Server (MDS) found!'],
  [/\bID\b.{0,210} start with a (?:number|digit)/, 'pve-ceph-fs-mds-name', 'ID cannot start with a number'],
  [
    /all MDS daemons must be inactive/,
    'pve-ceph-fs-active',
    'all MDS daemons must be inactive/failed before removing filesystem.',
  ],
  [/ceph (?:fs|pools?) '.*' already exist/, 'pve-ceph-fs-exists', "ceph fs 'cephfs' already exists"],
  [/no such cephfs '(?<name>[^']+)'/, 'pve-ceph-fs-unknown', "no such cephfs 'files'"],
  // General patterns, which must come last.
  [
    /Service does not support this action|Method '\w+ \S*\/ceph\/\S*' not implemented/,
    'pve-ceph-unsupported',
    'Service does not support this action: mds: destroy',
  ],
  [
    /mon_c(?:md|ommand) failed|rados_connect failed/,
    'pve-ceph-refused',
    "error with 'osd out': mon_cmd failed - access denied",
  ],
]
