/**
 * Health check: finds physical disks that are failing or worn, from the SMART self-assessment that Proxmox reads on
 * each node.
 *
 * Despite its name, Proxmox's `wearout` is the percentage of life that is left, or `N/A`. A disk without SMART data, or
 * with implausible values, is reported as unknown and not as healthy.
 */
import { classifySmartHealth } from '../../../cluster/hosts/smart.ts'
import { quote } from '../../../core/observed.ts'
import type { DiskHealth } from '../../../proxmox/replies/health.ts'
import { type Check, defineFindingKind, finding, type Result } from '../check.ts'
import { unknown } from '../unknown.ts'

const wornAtPercentLeft = 10
/** Proxmox reports 100 minus the percentage that the disk has used, which NVMe and SAS disks count up to 255. */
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
const warned = defineFindingKind({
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
  kinds: [failing, warned, worn],
  isSlow: true,
  checkNode: async ({ proxmox }, node) => (await proxmox.diskHealth(node)).flatMap((disk) => judgeDisk(node, disk)),
}

function judgeDisk(node: string, { devpath, serial, health, wearout }: DiskHealth): Result[] {
  const subject = `${node}/${devpath.replace('/dev/', '')}`
  const values = { node, disk: devpath, serial: quote(serial), health: quote(health) }
  const verdict = classifySmartHealth(health)
  if (verdict === 'failing') return [finding(failing, subject, values)]

  const results: Result[] = []
  if (verdict === 'warning') results.push(finding(warned, subject, values))
  if (verdict === 'no-smart') results.push(unknown('no-smart', subject))
  if (verdict === 'implausible') results.push(unknown('implausible', subject, `health ${quote(health)}`))
  if (wearout === 'N/A') return results

  const reported = Number(wearout)
  const isPlausible = /^-?\d+(?:\.\d+)?$/.test(wearout) && reported >= lowestWearout && reported <= 100
  const percentLeft = Math.max(0, Math.floor(reported))
  if (!isPlausible) results.push(unknown('implausible', subject, `wearout ${quote(wearout)}`))
  else if (reported <= wornAtPercentLeft) results.push(finding(worn, subject, { ...values, percentLeft }))
  return results
}
