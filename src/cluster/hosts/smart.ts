/**
 * Classifies the health text that `smartctl` reports for a disk. Unrecognized text is `implausible`.
 *
 * SATA and NVMe disks report `PASSED`, `FAILED!` or `UNKNOWN!`. SAS disks report `OK`, or an exception with its SCSI
 * code: `[asc=5d` predicts a failure, and `[asc=b` is a warning, for example about heat. Proxmox adds the value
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
