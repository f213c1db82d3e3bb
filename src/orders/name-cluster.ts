/**
 * Adds the cluster's name to plans and alerts when there are several, since clusters often share node names and VMIDs.
 */
import type { Field } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import type { Services } from '../core/services.ts'

type Subject = Pick<Order, 'cluster' | 'language'>
type Naming = Pick<Services, 'clusterNames' | 'strings'>

const needsName = (cluster: string, clusterNames: readonly string[]): boolean =>
  cluster !== '' && clusterNames.length > 1

/** A phone shows only the title of a notification: `test: Node pve3 offline`. */
export const nameClusterInTitle = (title: string, cluster: string, clusterNames: readonly string[]): string =>
  needsName(cluster, clusterNames) ? `${cluster}: ${title}` : title

export function nameClusterInFields(
  fields: readonly Field[],
  { cluster, language }: Subject,
  { clusterNames, strings }: Naming,
): Field[] {
  const field = { name: strings[language].labels.cluster, value: cluster }
  const isNamed = fields.some(({ name, value }) => name === field.name && value === cluster)
  return needsName(cluster, clusterNames) && !isNamed ? [field, ...fields] : [...fields]
}
