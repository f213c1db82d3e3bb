/**
 * Determines whether an installation has more than one node. With a single node, quorum, fencing, HA, migration,
 * drills, replication and shared storage are of no use, so cards don't mention or recommend them unless the user asks.
 *
 * A standalone host and a one-node cluster are treated the same. Offline nodes are counted, because they can come back.
 */

/** @param nodes All nodes of the cluster, whether online or not. */
export const hasSecondNode = (nodes: readonly unknown[]): boolean => nodes.length > 1
