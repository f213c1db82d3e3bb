/** Extends the page's icon set with the icons that only the cluster panel needs. */
import type { VNode } from 'preact'
import { drawIcon, Icon, type IconName } from '../icons.ts'

/** SVG paths on a 16×16 grid. */
const paths = {
  play: 'M4.5 3v10l8-5z',
  stop: 'M4 4h8v8H4z',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  template: 'M2.5 5.5h8v8h-8zM5.5 5.5v-3h8v8h-3',
  power: 'M8 1.8v5.4M4.5 4a5.4 5.4 0 1 0 7 0',
  network: 'M8 12.6v.3M5.6 10.2a3.4 3.4 0 0 1 4.8 0M3.4 7.7a6.5 6.5 0 0 1 9.2 0M1.2 5.3a9.6 9.6 0 0 1 13.6 0',
  shared:
    'M5.6 7.1l4.8-2.6M5.6 8.9l4.8 2.6M4 6.2a1.8 1.8 0 1 0 0 3.6 1.8 1.8 0 0 0 0-3.6zM12 1.9a1.8 1.8 0 1 0 0 3.6 1.8 1.8 0 0 0 0-3.6zM12 10.5a1.8 1.8 0 1 0 0 3.6 1.8 1.8 0 0 0 0-3.6z',
  disk: 'M2.2 9.5h11.6v3.7H2.2zM2.2 9.5l2-6.7h7.6l2 6.7M11.3 11.4h.3',
}

export type ClusterIconName = keyof typeof paths | IconName

const isClusterOnlyIcon = (name: ClusterIconName): name is keyof typeof paths => name in paths

export function ClusterIcon({ name }: { name: ClusterIconName }): VNode {
  return isClusterOnlyIcon(name) ? drawIcon(name, paths[name]) : Icon({ name })
}
