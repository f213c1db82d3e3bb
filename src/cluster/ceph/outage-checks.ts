/**
 * Lists the health checks of Ceph that follow from a node or daemon that is away, and that end by themselves once it is
 * back. Incidents, the health report and `ceph status` use the list to tell the consequences of an outage from faults
 * of their own, such as a full disk or damaged data.
 */

const outageCodes: readonly string[] = [
  // `listProblems` uses these two when Ceph does not answer, or has no current figures.
  'NO_QUORUM',
  'UNKNOWN',
  'MON_DOWN',
  // A node that has just booted needs a moment to set its clock.
  'MON_CLOCK_SKEW',
  'MGR_DOWN',
  'OSD_DOWN',
  'OSD_HOST_DOWN',
  'OSD_SLOW_PING_TIME_BACK',
  'OSD_SLOW_PING_TIME_FRONT',
  'PG_AVAILABILITY',
  'PG_DEGRADED',
  'OBJECT_MISPLACED',
  'SLOW_OPS',
  'FS_DEGRADED',
  'FS_WITH_FAILED_MDS',
  'MDS_ALL_DOWN',
  'MDS_INSUFFICIENT_STANDBY',
  'MDS_SLOW_METADATA_IO',
  'MDS_SLOW_REQUEST',
]

/** Returns whether a node or daemon that is away can raise the health check with this code. */
export const followsFromOutage = (code: string): boolean => outageCodes.includes(code)
