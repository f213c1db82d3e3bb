/**
 * Adds the cluster's name to plans and alerts if several clusters are configured, because different clusters often use
 * the same node names and VMIDs.
 */
import type { Field } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import type { Services } from '../core/services.ts'

type Subject = Pick<Order, 'cluster' | 'language'>
type Naming = Pick<Services, 'clusterNames' | 'strings'>

const needsName = (cluster: string, clusterNames: readonly string[]): boolean =>
  cluster !== '' && clusterNames.length > 1

/** Prefixes a title with the cluster, as in `test: Node pve3 offline`. Phone notifications only show the title. */
export const nameClusterInTitle = (title: string, cluster: string, clusterNames: readonly string[]): string =>
  needsName(cluster, clusterNames) ? `${cluster}: ${title}` : title

/** Prepends a "Cluster" field if there are several clusters and the field isn't already present. */
export function nameClusterInFields(
  fields: readonly Field[],
  { cluster, language }: Subject,
  { clusterNames, strings }: Naming,
): Field[] {
  const field = { name: strings[language].labels.cluster, value: cluster }
  const hasClusterField = fields.some(({ name, value }) => name === field.name && value === cluster)
  return needsName(cluster, clusterNames) && !hasClusterField ? [field, ...fields] : [...fields]
}
