/**
 * Declares the services that commands and jobs can use besides Proxmox, except those that belong to a feature.
 *
 * The code in src/core passes these services around but isn't allowed to import their types. So its interfaces are
 * empty, and we extend them here through declaration merging. Each feature in ./features adds its own members in the
 * same way.
 */

import type { ChatAccount } from '../cluster/access/find-colleague.ts'
import type { RemovalResult } from '../cluster/access/removal.ts'
import type { Team } from '../cluster/access/team.ts'
import type { Member } from '../cluster/access/team-record.ts'
import type { ConfigStore } from '../cluster/guests/config/config-store.ts'
import type { Expiry } from '../cluster/guests/expiry/expiry.ts'
import type { Drafts } from '../cluster/ha/drafts.ts'
import type { Installs } from '../cluster/nodes/install/install.ts'
import type { Drains } from '../cluster/nodes/maintenance/drains.ts'
import type { RootCheck } from '../cluster/nodes/root-access.ts'
import type { AuditTrail } from '../core/audit.ts'
import type { Language } from '../core/language.ts'
import type { Values } from '../core/placeholders.ts'
import type { Strings } from '../core/ports.ts'
import type { Access, Identity, Person } from '../core/roles.ts'
import type { HostMeasurements, Jobs, KnownHost, Preferences } from '../core/services.ts'
import type { HiddenUrls } from '../core/values/hidden-urls.ts'
import type { PastedLines } from '../core/work/arrivals.ts'
import type { OwnWork } from '../core/work/own-work.ts'
import type { Proxmox } from '../proxmox/port.ts'
import type { Catalogue } from '../syntax/catalogue.ts'

declare module '../core/services.ts' {
  /** The services for commands, created in src/app/wiring/dispatch-services.ts. */
  interface Services {
    // The installation.
    catalogue: Catalogue
    strings: Record<Language, Strings>
    clusterNames: readonly string[]
    /** The clusters that have a `root:` section in quorum.yaml. */
    clustersWithRootEntry: readonly string[]
    /**
     * Whether the clusters are simulated (the lab or a student's). If so, users can't make Quorum contact other hosts.
     */
    isSimulated: boolean
    channels: { clusterOf(target: string): string | undefined; posts(cluster: string): readonly string[] }
    /** The hosts in quorum.yaml, whether or not they have joined a cluster. */
    hosts: readonly KnownHost[]
    /**
     * Returns the services to override when planning a command for `cluster`, so that the command can't see another
     * cluster's hosts, power devices or probes. Only set if there are several clusters.
     */
    entriesOf?:
      | ((cluster: string) => Pick<Services, 'hosts' | 'refuseAmbiguousHost' | 'powerDevices' | 'drills'>)
      | undefined
    /**
     * Throws if it is unclear which cluster this host's entry belongs to. Call it when planning a job that logs in to
     * the host as root.
     * @throws UserError `ambiguous-entry`
     */
    refuseAmbiguousHost?(name: string, use: 'member' | 'new-host'): void

    // Users.
    access: Access
    team: Team
    /**
     * Removes a person from the team on behalf of `admin`, and ends what the person has left open.
     * @throws UserError `team-changed` if the person's stored members are no longer `members`
     */
    removePerson(person: Person, members: readonly Member[], admin: Identity): Promise<RemovalResult>
    preferences: Preferences
    /**
     * Returns the chat accounts that might have this name or ID, for the caller to compare. The list is empty if the
     * platform can't be queried.
     */
    searchAccounts(platform: string, nameOrId: string): Promise<ChatAccount[]>

    // Jobs.
    jobs: Jobs
    work: OwnWork
    pastedLines: PastedLines
    urls: HiddenUrls
    trail: AuditTrail
    /** Returns the error code for a line in a Proxmox task's log, if we recognize the line. */
    explainLine(line: string): { code: string; values?: Values } | undefined

    // Requests that are forwarded to a worker, because the bot doesn't have the necessary credentials.
    /** Inspects configured hosts that aren't in a cluster. Returns `undefined` if no worker responds in time. */
    measureHosts(cluster: string, names: readonly string[], signal: AbortSignal): Promise<HostMeasurements | undefined>
    /** Asks a root worker to check that it can log in to these nodes. */
    checkRootAccess(cluster: string, nodes: readonly string[], signal: AbortSignal): Promise<RootCheck>
    /**
     * Returns a client that lists storage contents with a worker's token. Proxmox silently hides backups from the
     * `read` token, because seeing one requires `VM.Backup`, which also allows restoring it.
     */
    volumes(cluster: string): Pick<Proxmox, 'storageContents' | 'backupConfig' | 'permissions'>

    // Quorum's own stored data about a cluster: the HA groups that Proxmox VE 9 can't store ("drafts"), the nodes that
    // have been drained of guests, and the time windows for unattended installations.
    drafts: Drafts
    drains: Drains
    installs: Installs
    /** The configurations of guests that Quorum has read earlier. Use it through `readGuestConfigs`. */
    configStore: ConfigStore
  }
}

declare module '../core/worker.ts' {
  interface RunServices {
    drafts: Drafts
    drains: Drains
    urls: HiddenUrls
    expiries: {
      /** Schedules an expiry reminder for a guest or snapshot, to be posted in this job's channel. */
      add(job: string, expiry: Expiry): Promise<void>
      /** Cancels the reminders for a guest or snapshot. */
      forget(cluster: string, subject: Pick<Expiry, 'vmid' | 'snapshot'>): Promise<void>
    }
  }
}
