/** Chooses the release of Ceph to install. */
import { Refused } from '../../../core/errors.ts'
import { requestEach } from '../../../core/parallel.ts'
import { PveError } from '../../../proxmox/errors.ts'
import type { CallOptions, Proxmox, Version } from '../../../proxmox/port.ts'
import type { Survey } from './survey.ts'

const releaseNames: Readonly<Record<number, string>> = {
  15: 'octopus',
  16: 'pacific',
  17: 'quincy',
  18: 'reef',
  19: 'squid',
  20: 'tentacle',
}

interface Offer {
  /** The oldest first. */
  releases: string[]
  recommended: string | undefined
}

/**
 * The release that the cluster has already, or else the wanted one, or else the one that Proxmox recommends.
 * @throws Refused if that differs from the wanted one, or a node without Ceph cannot install it
 */
export async function chooseRelease(
  proxmox: Proxmox,
  survey: Survey,
  wanted: string | undefined,
  options?: CallOptions,
): Promise<string> {
  const bareNodes = survey.nodes.filter(({ cephState }) => cephState === 'not-installed').map(({ name }) => name)
  const [installed, offers] = await Promise.all([
    readInstalledRelease(proxmox, survey, bareNodes, options),
    requestEach(bareNodes, async (node) => ({ node, ...(await readOffer(proxmox, node, options)) })),
  ])

  const named = wanted && nameRelease(wanted)
  if (named && installed && named !== installed) throw new Refused('ceph-other-release', { release: installed })

  // Nodes can be at different versions of Proxmox, so the recommendation of one may not suit all.
  const recommended = offers.flatMap((offer) => offer.recommended ?? [])
  const common = recommended.find((name) => offers.every(({ releases }) => releases.includes(name)))
  const release = installed ?? named ?? common ?? recommended[0] ?? 'unknown'

  const lacking = offers.find(({ releases }) => !releases.includes(release))
  if (!lacking) return release
  const values = { node: lacking.node, release, releases: lacking.releases.join(', ') || '-' }
  throw new Refused(installed ? 'ceph-release-behind' : 'ceph-no-release', values)
}

/** @throws Refused `ceph-no-release` */
export async function requireOffered(
  proxmox: Proxmox,
  node: string,
  wanted: string,
  options: CallOptions,
): Promise<void> {
  const { releases } = await readOffer(proxmox, node, options)
  if (releases.includes(nameRelease(wanted))) return
  throw new Refused('ceph-no-release', { node, release: wanted, releases: releases.join(', ') })
}

/** `squid` for `Squid`, `19` and `19.2`. */
const nameRelease = (given: string): string => releaseNames[Number(given.split('.')[0])] ?? given.toLowerCase()

async function readInstalledRelease(
  proxmox: Proxmox,
  { nodes }: Survey,
  bareNodes: string[],
  options?: CallOptions,
): Promise<string | undefined> {
  const reported = Object.entries(await proxmox.cephVersions(options)).filter(([node]) => !bareNodes.includes(node))
  const versions = reported.map(([, version]) => version)

  // Before Ceph is initialized, as after an interrupted setup, only the packages tell.
  const withCeph = nodes.find(({ name }) => !bareNodes.includes(name))
  if (versions.length === 0 && withCeph) {
    const packages = await proxmox.installedPackages(withCeph.name, options)
    versions.push(...packages.filter(({ name }) => name === 'ceph').map(({ version }) => version))
  }

  const newestMajor = Math.max(...versions.map((version) => Number.parseInt(version, 10)))
  return releaseNames[newestMajor]
}

async function readOffer(proxmox: Proxmox, node: string, options?: CallOptions): Promise<Offer> {
  try {
    const installable = (await proxmox.cephReleases(node, options)).filter(({ isInstallable }) => isInstallable)
    const recommended = installable.find(({ isDefault }) => isDefault) ?? installable.at(-1)
    return { releases: installable.map(({ name }) => name), recommended: recommended?.name }
  } catch (error) {
    if (!(error instanceof PveError && error.status === 501)) throw error
    return knownOffer((await proxmox.capabilities(options)).version)
  }
}

/** For the versions of Proxmox VE that do not list their releases. */
function knownOffer({ major, minor }: Version): Offer {
  if (major === 9 && minor < 2) return { releases: ['squid'], recommended: 'squid' }
  if (major >= 9) return { releases: ['squid', 'tentacle'], recommended: 'tentacle' }
  if (major === 7)
    return { releases: minor >= 3 ? ['octopus', 'pacific', 'quincy'] : ['octopus', 'pacific'], recommended: 'pacific' }
  if (minor >= 3) return { releases: ['quincy', 'reef', 'squid'], recommended: 'squid' }
  return minor >= 1
    ? { releases: ['quincy', 'reef'], recommended: 'reef' }
    : { releases: ['quincy'], recommended: 'quincy' }
}
