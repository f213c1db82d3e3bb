/**
 * Simulates the endpoints that list a node's PCI devices, its certificates, and the CPU models and machine types that
 * its QEMU supports. The routes also include the APT endpoints from `apt.ts`.
 */
import { X509Certificate } from 'node:crypto'
import type { NodeCertificate } from '../../model/model.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { getQemuVersion, isOlderMachine } from '../qemu/qemu-machine.ts'
import { routes as apt } from './apt.ts'

export const routes: Routes = {
  ...apt,
  'GET /nodes/{node}/hardware/pci': listPciDevices,
  'GET /nodes/{node}/certificates/info': listCertificates,
  'GET /nodes/{node}/capabilities/qemu/cpu': listCpuModels,
  'GET /nodes/{node}/capabilities/qemu/machines': listMachines,
}

/** The PCI devices of every node, as rows of address, class, device ID and name. */
const PCI_DEVICES = [
  ['0000:00:17.0', '0x010601', '0xa182', 'C620 Series SATA Controller'],
  ['0000:18:00.0', '0x020000', '0x1572', 'Ethernet Controller X710'],
  ['0000:18:00.1', '0x020000', '0x1572', 'Ethernet Controller X710'],
] as const

function listPciDevices({ node }: Context) {
  return PCI_DEVICES.map(([id, kind, device, name], i) => ({
    id,
    class: kind,
    device,
    device_name: name,
    vendor: '0x8086',
    vendor_name: 'Intel Corporation',
    // -1 means that the device is in no group because IOMMU is disabled.
    iommugroup: (node.hardware.iommu ?? true) ? 20 + i : -1,
  }))
}

function listCertificates({ config, node }: Context): ReturnType<typeof showCertificate>[] {
  const listed = [
    showCertificate('pve-root-ca.pem', config.authority),
    showCertificate('pve-ssl.pem', node.certificate),
  ]
  if (node.proxyCertificate) {
    listed.push(showCertificate('pveproxy-ssl.pem', { ...node.certificate, ...node.proxyCertificate }))
  }
  return listed
}

function showCertificate(filename: string, { pem, fingerprint, sans, notBefore, notAfter }: NodeCertificate) {
  const { subject, issuer } = new X509Certificate(pem)
  const withSlashes = (name: string) => `/${name.trim().split('\n').join('/')}`
  return {
    filename,
    fingerprint,
    pem,
    san: sans,
    notbefore: notBefore,
    notafter: notAfter,
    subject: withSlashes(subject),
    issuer: withSlashes(issuer),
    'public-key-type': 'id-ecPublicKey',
    'public-key-bits': 256,
  }
}

/** The names of QEMU's CPU models by vendor, separated by spaces. */
const CPU_MODELS: Record<string, string> = {
  AuthenticAMD:
    'EPYC EPYC-Genoa EPYC-Genoa-v2 EPYC-IBPB EPYC-Milan EPYC-Milan-v2 EPYC-Milan-v3 EPYC-Rome EPYC-Rome-v2 EPYC-Rome-v3 EPYC-Rome-v4 EPYC-Rome-v5 EPYC-Turin EPYC-v3 EPYC-v4 EPYC-v5 Opteron_G1 Opteron_G2 Opteron_G3 Opteron_G4 Opteron_G5 athlon phenom',
  GenuineIntel:
    '486 Broadwell Broadwell-IBRS Broadwell-noTSX Broadwell-noTSX-IBRS Cascadelake-Server Cascadelake-Server-noTSX Cascadelake-Server-v2 Cascadelake-Server-v4 Cascadelake-Server-v5 ClearwaterForest Conroe Cooperlake Cooperlake-v2 GraniteRapids GraniteRapids-v2 GraniteRapids-v3 Haswell Haswell-IBRS Haswell-noTSX Haswell-noTSX-IBRS Icelake-Client Icelake-Client-noTSX Icelake-Server Icelake-Server-noTSX Icelake-Server-v3 Icelake-Server-v4 Icelake-Server-v5 Icelake-Server-v6 Icelake-Server-v7 IvyBridge IvyBridge-IBRS KnightsMill Nehalem Nehalem-IBRS Penryn SandyBridge SandyBridge-IBRS SapphireRapids SapphireRapids-v2 SapphireRapids-v3 SapphireRapids-v4 SierraForest SierraForest-v2 SierraForest-v3 Skylake-Client Skylake-Client-IBRS Skylake-Client-noTSX-IBRS Skylake-Client-v4 Skylake-Server Skylake-Server-IBRS Skylake-Server-noTSX-IBRS Skylake-Server-v4 Skylake-Server-v5 Westmere Westmere-IBRS core2duo coreduo pentium pentium2 pentium3',
  default: 'host kvm32 kvm64 max qemu32 qemu64 x86-64-v2 x86-64-v2-AES x86-64-v3 x86-64-v4',
}

/** Maps each QEMU CPU model to its vendor. */
export const CPU_VENDORS = new Map(
  Object.entries(CPU_MODELS).flatMap(([vendor, names]) => names.split(' ').map((name) => [name, vendor] as const)),
)

function listCpuModels() {
  return [...CPU_VENDORS].map(([name, vendor]) => ({
    name,
    vendor,
    custom: 0,
    abstract: name.startsWith('x86-64-') ? 1 : undefined,
  }))
}

/** Describes the changes in Proxmox's own revisions of QEMU's machine versions. */
const MACHINE_CHANGES: Record<string, string> = {
  '10.0+pve1': 'Set host_mtu vNIC option even with default value for migration compat.',
  '9.2+pve1': 'Disables S3/S4 power states by default.',
  '4.1+pve2': 'Increases the number of SCSI drives supported.',
  '4.1+pve1': 'Introduction of pveX versioning, no changes.',
}
const MACHINE_VERSIONS =
  '10.0+pve1 10.0 9.2+pve1 9.2 9.1 9.0 8.2 8.1 8.0 7.2 7.1 7.0 6.2 6.1 6.0 5.2 5.1 5.0 4.2 4.1+pve2 4.1+pve1 4.1 4.0 3.1 3.0 2.12 2.11 2.10 2.9 2.8 2.7 2.6 2.5 2.4'

function listMachines(ctx: Context) {
  const versions = MACHINE_VERSIONS.split(' ').filter((version) => !isOlderMachine(getQemuVersion(ctx), version))
  return versions.flatMap((version) =>
    ['q35', 'i440fx'].map((type) => ({
      id: `pc-${type}-${version}`,
      type,
      version,
      changes: MACHINE_CHANGES[version],
    })),
  )
}
