import type { DiskHealth } from '../../proxmox/replies/health.ts'
import { type Check, finding, type Kind, quote, type Result } from '../check.ts'
import { unknown } from '../unknown.ts'

const wornAtPercentLeft = 10

const failing: Kind = {
  id: 'disk-failing',
  severity: 'critical',
  en: { says: 'SMART reports {health} for {disk} on {node}.', advice: 'Replace the disk (serial number {serial}).' },
  es: {
    says: 'SMART indica {health} para {disk} en {node}.',
    advice: 'Reemplaza el disco (número de serie {serial}).',
  },
}
const worn: Kind = {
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
}

export const disks: Check = {
  id: 'disks',
  title: { en: 'Disks', es: 'Discos' },
  kinds: [failing, worn],
  isSlow: true,
  checkNode: async ({ proxmox }, node) => (await proxmox.diskHealth(node)).flatMap((disk) => judge(node, disk)),
}

function judge(node: string, { devpath, serial, health, wearout }: DiskHealth): Result[] {
  const subject = `${node}/${devpath.replace('/dev/', '')}`
  const values = { node, disk: devpath, serial: quote(serial), health: quote(health) }
  // SATA and NVMe disks say `FAILED!`, SAS disks name the failure that they predict.
  if (/fail/i.test(health)) return [finding(failing, subject, values)]

  const results: Result[] = []
  if (/^(?:unknown|smart disabled|)$/i.test(health)) results.push(unknown('no-smart', subject))
  else if (!/^(?:passed|ok)$/i.test(health)) results.push(unknown('implausible', subject, `health ${quote(health)}`))
  if (wearout === 'N/A') return results

  const percentLeft = Number(wearout)
  const isPercentage = /^\d+(?:\.\d+)?$/.test(wearout) && percentLeft <= 100
  if (!isPercentage) results.push(unknown('implausible', subject, `wearout ${quote(wearout)}`))
  else if (percentLeft <= wornAtPercentLeft) results.push(finding(worn, subject, { ...values, percentLeft }))
  return results
}
