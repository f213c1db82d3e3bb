/**
 * Declares what commands and jobs may use beyond Proxmox, as far as it belongs to no feature.
 *
 * Core passes these services on but may not import their types, so its interfaces are empty and are filled by
 * declaration merging. Each feature adds its own members in the same way, in ./features.
 */

import type { ChatAccount } from '../cluster/access/find-colleague.ts'
import type { Team } from '../cluster/access/team.ts'
import type { Expiry } from '../cluster/guests/expiry/expiry.ts'
import type { Drafts } from '../cluster/ha/drafts.ts'
import type { Installs } from '../cluster/nodes/install/install.ts'
import type { Drains } from '../cluster/nodes/maintenance/drains.ts'
import type { RootCheck } from '../cluster/nodes/root-access.ts'
import type { AuditTrail } from '../core/audit.ts'
import type { Language } from '../core/language.ts'
import type { Values } from '../core/placeholders.ts'
import type { Strings } from '../core/ports.ts'
import type { Access } from '../core/roles.ts'
import type { HostMeasurements, Jobs, KnownHost, Preferences } from '../core/services.ts'
import type { OwnWork } from '../core/work/own-work.ts'
import type { Proxmox } from '../proxmox/port.ts'
import type { Catalogue } from '../syntax/catalogue.ts'

declare module '../core/services.ts' {
  /** src/app/wiring/dispatch-services.ts creates these. */
  interface Services {
    // The installation.
    catalogue: Catalogue
    strings: Record<Language, Strings>
    clusterNames: readonly string[]
    /** Those that have `root:` there. */
    clustersWithRootEntry: readonly string[]
    /** The clusters are simulated, in the lab or for a student. Then nobody may make Quorum connect to another host. */
    isSimulated: boolean
    /** The hosts of the configuration, whether they are in a cluster or not. */
    hosts: readonly KnownHost[]
    /** With several clusters: the services to replace in a plan, so that it gets no other cluster's hosts, devices and probes. */
    entriesOf?:
      | ((cluster: string) => Pick<Services, 'hosts' | 'refuseAmbiguousHost' | 'powerDevices' | 'drills'>)
      | undefined
    /** For a plan whose job logs in as root on this host. @throws UserError `ambiguous-entry` */
    refuseAmbiguousHost?(name: string, use: 'member' | 'new-host'): void

    // People.
    access: Access
    team: Team
    preferences: Preferences
    /** Lists the accounts that may have this name or ID; the caller compares. It lists none if the platform cannot be asked. */
    searchAccounts(platform: string, nameOrId: string): Promise<ChatAccount[]>

    // Jobs.
    jobs: Jobs
    work: OwnWork
    trail: AuditTrail
    /** Says what a line of a task's log means, where that is known. */
    explainLine(line: string): { code: string; values?: Values } | undefined

    // Questions that a worker answers, because the bot does not hold its credentials.
    /** Measures hosts of the configuration that are in no cluster. There is no result if no worker answered in time. */
    measureHosts(cluster: string, names: readonly string[], signal: AbortSignal): Promise<HostMeasurements | undefined>
    /** Asks a root worker to log in on these nodes. */
    checkRootAccess(cluster: string, nodes: readonly string[], signal: AbortSignal): Promise<RootCheck>
    /**
     * Lists the contents of storages with the token of a worker. To the read token Proxmox shows no backups, and gives no error:
     * seeing one needs `VM.Backup`, which also allows restoring it.
     */
    volumes(cluster: string): Pick<Proxmox, 'storageContents' | 'backupConfig' | 'permissions'>

    // What Quorum keeps about a cluster.
    drafts: Drafts
    drains: Drains
    installs: Installs
  }
}

declare module '../core/worker.ts' {
  interface RunServices {
    drafts: Drafts
    drains: Drains
    expiries: {
      /** Schedules the question in the channel of this job. */
      add(job: string, expiry: Expiry): Promise<void>
      /** Drops the questions about a guest or snapshot. */
      forget(cluster: string, subject: Pick<Expiry, 'vmid' | 'snapshot'>): Promise<void>
    }
  }
}
