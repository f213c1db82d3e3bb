/**
 * Provides commands with the `blueprints` service. A blueprint is a file that describes a whole cluster.
 *
 * `quorum lab`, which runs Quorum against a simulated cluster, uses the example blueprints unless others are
 * configured.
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
    blueprints: openBlueprints(runtime.config.blueprints ?? (lab ? labBlueprints : undefined), runtime.urls),
  }),
} satisfies Feature
