/**
 * Gives commands the blueprints, which are files that describe a whole cluster. `quorum lab`, which runs Quorum on a
 * simulated cluster, gets the examples unless it has blueprints of its own.
 */
import { labBlueprints, openBlueprints } from '../../features/blueprints/blueprint-files.ts'
import type { Blueprints } from '../../features/blueprints/schema.ts'
import type { Feature } from './types.ts'

declare module '../../core/services.ts' {
  interface Services {
    blueprints: Blueprints
  }
}

export const blueprintsFeature = {
  services: ({ runtime, lab }) => ({
    blueprints: openBlueprints(runtime.config.blueprints ?? (lab ? labBlueprints : undefined)),
  }),
} satisfies Feature
