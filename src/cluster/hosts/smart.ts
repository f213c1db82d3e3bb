/**
 * What smartctl's verdict means. SATA and NVMe disks say `PASSED`, `FAILED!` or `UNKNOWN!`. SAS disks say `OK`, or name
 * an exception with its SCSI code: 5d predicts a failure, and b warns, for example of heat. Proxmox adds
 * `SMART Disabled`.
 */
export function classifySmartHealth(text: string): 'passed' | 'failing' | 'warning' | 'no-smart' | 'implausible' {
  const health = text.trim()
  if (/^(?:passed|ok)$/i.test(health)) return 'passed'
  if (/^(?:unknown!?|smart disabled|)$/i.test(health)) return 'no-smart'
  if (/fail|prediction threshold exceeded|\[asc=(?:0x)?5d\b/i.test(health)) return 'failing'
  if (/^warning|\[asc=/i.test(health)) return 'warning'
  return 'implausible'
}
