/**
 * Decides whether a site has a second node. Without one, quorum, fencing, HA, migration, drills, replication and shared
 * storage are of no use, so no card speaks of them or advises them unasked.
 *
 * A host in no cluster and a cluster of one node are alike in this. A node that is offline counts, since it can return.
 */

/** @param nodes all nodes of the cluster, whether online or not */
export const hasSecondNode = (nodes: readonly unknown[]): boolean => nodes.length > 1
