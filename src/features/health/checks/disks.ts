/**
 * Health check that finds failing or worn physical disks, using the SMART self-assessment that Proxmox reads on each
 * node.
 *
 * Despite its name, Proxmox's `wearout` is the percentage of a disk's life that remains, or `N/A`. We report a disk
 * without SMART data, or with implausible values, as unknown instead of assuming that it is healthy.
 */
import { classifySmartHealth } from '../../../cluster/hosts/smart.ts'
import { quote } from '../../../core/observed.ts'
import type { DiskHealth } from '../../../proxmox/replies/health.ts'
import { type Check, defineFindingKind, finding, type Result } from '../check.ts'
import { unknown } from '../unknown.ts'

const wornAtPercentLeft = 10
/**
 * The lowest plausible `wearout`. Proxmox reports 100 minus the percentage used, which NVMe and SAS disks count up to
 * 255.
 */
const lowestWearout = -155

const failing = defineFindingKind({
  id: 'disk-failing',
  severity: 'critical',
  en: { says: 'SMART reports {health} for {disk} on {node}.', advice: 'Replace the disk (serial number {serial}).' },
  es: {
    says: 'SMART indica {health} para {disk} en {node}.',
    advice: 'Reemplaza el disco (número de serie {serial}).',
  },
})
const smartWarning = defineFindingKind({
  id: 'disk-warning',
  severity: 'warning',
  en: { says: failing.en.says, advice: 'On the node, `smartctl -a {disk}` has the details.' },
  es: { says: failing.es.says, advice: 'En el nodo, `smartctl -a {disk}` muestra los detalles.' },
})
const worn = defineFindingKind({
  id: 'disk-worn',
  severity: 'warning',
  en: {
    says: '{disk} on {node} is worn: {percentLeft} % of its life is left.',
    advice: 'Plan its replacement (serial number {serial}).',
  },
  es: {
    says: '{disk} en {node} está desgastado: le queda el {percentLeft} % de vida útil.',
    advice: 'Planifica su reemplazo (número de serie {serial}).',
  },
})

export const disks: Check = {
  id: 'disks',
  title: { en: 'Disks', es: 'Discos' },
  kinds: [failing, smartWarning, worn],
  isSlow: true,
  checkNode: async ({ proxmox }, node) => (await proxmox.diskHealth(node)).flatMap((disk) => judgeDisk(node, disk)),
}

/** Checks a disk's SMART health and then its wear. A failing disk gets only that one finding. */
function judgeDisk(node: string, { devpath, serial, health, wearout }: DiskHealth): Result[] {
  const subject = `${node}/${devpath.replace('/dev/', '')}`
  const values = { node, disk: devpath, serial: quote(serial), health: quote(health) }
  const verdict = classifySmartHealth(health)
  if (verdict === 'failing') return [finding(failing, subject, values)]

  const results: Result[] = []
  if (verdict === 'warning') results.push(finding(smartWarning, subject, values))
  if (verdict === 'no-smart') results.push(unknown('no-smart', subject))
  if (verdict === 'implausible') results.push(unknown('implausible', subject, `health ${quote(health)}`))
  if (wearout === 'N/A') return results

  const reported = Number(wearout)
  // Require a plain decimal number such as `97` or `-3.5`, since `Number` would also turn an empty string into 0.
  const isPlausible = /^-?\d+(?:\.\d+)?$/.test(wearout) && reported >= lowestWearout && reported <= 100
  const percentLeft = Math.max(0, Math.floor(reported))
  if (!isPlausible) results.push(unknown('implausible', subject, `wearout ${quote(wearout)}`))
  else if (reported <= wornAtPercentLeft) results.push(finding(worn, subject, { ...values, percentLeft }))
  return results
}
