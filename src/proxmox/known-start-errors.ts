/**
 * The entries of `knownErrors` for starting and migrating a guest. Each has a pattern for Proxmox's message, the code
 * of our explanation, and an example message. The first match wins, and named groups fill the explanation's
 * placeholders.
 *
 * A live migration starts the VM on the target, so its log can have any of the errors of a start.
 */
import type { SharedErrorCode } from '../core/errors.ts'

export const knownStartErrors: readonly [message: RegExp, code: SharedErrorCode, example: string][] = [
  // What the node lacks.
  [/MAX (?<threads>\d+) vcpus allowed/, 'too-many-vcpus', 'MAX 4 vcpus allowed per VM on this node'],
  [
    /too old to run machine type|keeping the guest identity requires|use 'skip-config-check' flag/,
    'node-too-old',
    "Installed QEMU version '9.2.0' is too old to run machine type 'pc-q35-10.0+pve1', please upgrade node 'pve2'",
  ],
  [/KVM virtualisation configured, but not available/, 'no-kvm', 'KVM virtualisation configured, but not available.'],
  [
    /cannot set up guest memory|hugepage allocation failed|doesn't support hugepages|host NUMA node\d+ doesn't exist/,
    'no-memory-to-start',
    "kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory",
  ],
  [
    /[Hh]ost doesn't support requested feature|Your CPU does not support|Custom cputype '.*' not found|CPU model '.*' does not exist/,
    'cpu-not-supported',
    "kvm: Host doesn't support requested features",
  ],
  [
    /no PCI device found|device mapping not found|[Mm]apping invalid|IOMMU not present|PCI device '.*' (?:already in use|is currently reserved)|could not find a free device|could not create mediated device|PCI group to VFIO|no such (?:serial|parallel) device|no DRM render node|VirtIO RNG device|passed-through RNG device|Device \S+ does not exist|mode or device ID of/,
    'device-unavailable',
    "no PCI device found for '0000:01:00.0'",
  ],
  [
    /virtiofsd is not installed|missing libraries for|EFI (?:base|vars) image '.*' not found/,
    'node-lacks-package',
    'virtiofsd is not installed. To use virtio-fs, install virtiofsd via apt.',
  ],
  [
    /(?<key>net\d+): MTU (?:size )?'\d+' is bigger than (?:the )?bridge MTU/,
    'mtu-too-large',
    "netdev net0: MTU '9000' is bigger than the bridge MTU '1500'",
  ],
  // The guest's own configuration.
  [/hookscript error for \d+ on pre-start/, 'hookscript-failed', 'hookscript error for 100 on pre-start: exit code 1'],
  [
    /NUMA needs to be enabled|numa needs to be enabled|(?:missing|memory for) NUMA node|custom NUMA topology|(?:minimum|Total) memory (?:must be|is bigger)|must be aligned to|not supported on 32-bit|q35 machine model is not enabled|legacy IGD|vIOMMU|change the BIOS to OVMF|in combination with virtio-fs|disable ACLs for virtiofs|Unsupported machine version|is required to use more than 14|using usb\d+ is only possible|smaller than the IP minimum MTU|sum of snippets too big|invalid map entry|Quotas are not supported by unprivileged/,
    'settings-conflict',
    'NUMA needs to be enabled for memory hotplug',
  ],
  [
    /content type '(?<content>[\w-]+)' is not available on storage/,
    'content-not-taken',
    "local:100/vm-100-disk-0.raw: content type 'images' is not available on storage 'local'",
  ],
  // Migrations.
  [/Can't connect to destination address/, 'migration-no-ssh', "Can't connect to destination address using public key"],
  [
    /could not get migration ip|failed to get ip for node/,
    'migration-no-network',
    "could not get migration ip: no IP address configured on local node for network '10.1.0.0/24'",
  ],
  [
    /can't migrate (?:local|VM which uses local|')|cannot migrate (?:local|from storage type)|can't live migrate|not live migratable|missing mapped devices|not supported aliased volumes|not a replication target|job is marked for removal|VFIO migration is not supported/,
    'migration-blocked',
    "can't migrate VM which uses local devices: hostpci0",
  ],
]
