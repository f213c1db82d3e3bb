/**
 * Chooses the release of Ceph to install. Releases have a number and a name: 19 is `squid`.
 *
 * Each version of Proxmox VE offers only a few releases, and a node that is added to an existing Ceph must get the
 * release that the others run. So the choice is checked against every node that still lacks Ceph before anything is
 * installed.
 */
import { UserError } from '../../../core/errors.ts'
import { requestEach } from '../../../core/parallel.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox, Version } from '../../../proxmox/port.ts'
import type { Survey } from './survey.ts'

const releaseNames: Readonly<Record<number, string>> = {
  15: 'octopus',
  16: 'pacific',
  17: 'quincy',
  18: 'reef',
  19: 'squid',
  20: 'tentacle',
}

interface ReleaseOffer {
  /** The oldest comes first. */
  releases: string[]
  recommended: string | undefined
}

/**
 * The release that the cluster has already, or else the wanted one, or else the one that Proxmox recommends.
 * @throws UserError if that differs from the wanted one, or a node without Ceph cannot install it
 */
export async function chooseRelease(
  proxmox: Proxmox,
  survey: Survey,
  wanted: string | undefined,
  options?: CallOptions,
): Promise<string> {
  const nodesWithoutCeph = survey.nodes.filter(({ cephState }) => cephState === 'not-installed').map(({ name }) => name)
  const [installed, offers] = await Promise.all([
    readInstalledRelease(proxmox, survey, nodesWithoutCeph, options),
    requestEach(nodesWithoutCeph, async (node) => ({ node, ...(await readOffer(proxmox, node, options)) })),
  ])

  const wantedName = wanted && toReleaseName(wanted)
  if (wantedName && installed && wantedName !== installed)
    throw new UserError('ceph-other-release', { release: installed })

  // Nodes can be at different versions of Proxmox, so the recommendation of one may not suit all.
  const recommended = offers.flatMap((offer) => offer.recommended ?? [])
  const commonRecommendation = recommended.find((name) => offers.every(({ releases }) => releases.includes(name)))
  const release = installed ?? wantedName ?? commonRecommendation ?? recommended[0] ?? 'unknown'

  const lackingOffer = offers.find(({ releases }) => !releases.includes(release))
  if (!lackingOffer) return release
  const values = { node: lackingOffer.node, release, releases: lackingOffer.releases.join(', ') || '-' }
  throw new UserError(installed ? 'ceph-release-behind' : 'ceph-no-release', values)
}

/** @throws UserError `ceph-no-release` */
export async function requireOffered(
  proxmox: Proxmox,
  node: string,
  wanted: string,
  options: CallOptions,
): Promise<void> {
  const { releases } = await readOffer(proxmox, node, options)
  if (releases.includes(toReleaseName(wanted))) return
  throw new UserError('ceph-no-release', { node, release: wanted, releases: releases.join(', ') })
}

/** `squid` for `Squid`, `19` and `19.2`. */
const toReleaseName = (typedRelease: string): string =>
  releaseNames[Number(typedRelease.split('.')[0])] ?? typedRelease.toLowerCase()

async function readInstalledRelease(
  proxmox: Proxmox,
  { nodes }: Survey,
  nodesWithoutCeph: string[],
  options?: CallOptions,
): Promise<string | undefined> {
  const reported = Object.entries(await proxmox.cephVersions(options)).filter(
    ([node]) => !nodesWithoutCeph.includes(node),
  )
  const versions = reported.map(([, version]) => version)

  // Before Ceph is initialized, as after an interrupted setup, only the installed packages show the release.
  const nodeWithCeph = nodes.find(({ name }) => !nodesWithoutCeph.includes(name))
  if (versions.length === 0 && nodeWithCeph) {
    const packages = await proxmox.installedPackages(nodeWithCeph.name, options)
    versions.push(...packages.filter(({ name }) => name === 'ceph').map(({ version }) => version))
  }

  const newestMajor = Math.max(...versions.map((version) => Number.parseInt(version, 10)))
  return releaseNames[newestMajor]
}

async function readOffer(proxmox: Proxmox, node: string, options?: CallOptions): Promise<ReleaseOffer> {
  try {
    const installable = (await proxmox.cephReleases(node, options)).filter(({ isInstallable }) => isInstallable)
    const recommended = installable.find(({ isDefault }) => isDefault) ?? installable.at(-1)
    return { releases: installable.map(({ name }) => name), recommended: recommended?.name }
  } catch (error) {
    if (!(error instanceof PveError && error.status === 501)) throw error
    return findKnownOffer((await proxmox.capabilities(options)).version)
  }
}

/** Older versions of Proxmox VE do not list their releases of Ceph, so these are listed here. */
function findKnownOffer({ major, minor }: Version): ReleaseOffer {
  if (major === 9 && minor < 2) return { releases: ['squid'], recommended: 'squid' }
  if (major >= 9) return { releases: ['squid', 'tentacle'], recommended: 'tentacle' }

  if (major === 7) {
    if (minor >= 3) return { releases: ['octopus', 'pacific', 'quincy'], recommended: 'pacific' }
    return { releases: ['octopus', 'pacific'], recommended: 'pacific' }
  }

  // What remains is Proxmox VE 8.
  if (minor >= 3) return { releases: ['quincy', 'reef', 'squid'], recommended: 'squid' }
  if (minor >= 1) return { releases: ['quincy', 'reef'], recommended: 'reef' }
  return { releases: ['quincy'], recommended: 'quincy' }
}
