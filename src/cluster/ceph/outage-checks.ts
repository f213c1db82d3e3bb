/**
 * Lists the Ceph health checks that a down node or daemon can trigger, and that clear automatically once it is back.
 * Incidents, the health report and `ceph status` use the list to distinguish the side effects of an outage from
 * independent faults, such as a full disk or damaged data.
 */

const outageCodes: readonly string[] = [
  // These two are our own codes. `listProblems` uses them when Ceph doesn't respond or has no current figures.
  'NO_QUORUM',
  'UNKNOWN',
  // Monitors (MON), managers (MGR) and OSDs.
  'MON_DOWN',
  // A node that has just booted needs a moment to set its clock.
  'MON_CLOCK_SKEW',
  'MGR_DOWN',
  'OSD_DOWN',
  'OSD_HOST_DOWN',
  'OSD_SLOW_PING_TIME_BACK',
  'OSD_SLOW_PING_TIME_FRONT',
  // Data that is blocked, short of copies, being moved or slow.
  'PG_AVAILABILITY',
  'PG_DEGRADED',
  'OBJECT_MISPLACED',
  'SLOW_OPS',
  // CephFS and its metadata servers (MDS).
  'FS_DEGRADED',
  'FS_WITH_FAILED_MDS',
  'MDS_ALL_DOWN',
  'MDS_INSUFFICIENT_STANDBY',
  'MDS_SLOW_METADATA_IO',
  'MDS_SLOW_REQUEST',
]

/** Returns whether a node or daemon being down can trigger the health check with this code. */
export const followsFromOutage = (code: string): boolean => outageCodes.includes(code)
