/**
 * The ports (interfaces to the outside world) that `src/core` uses. Each adapter registers its types here through
 * module augmentation (`declare module '../core/ports.ts'`), so that core doesn't depend on any platform or adapter.
 */
// biome-ignore lint/suspicious/noEmptyInterface: filled by the adapters
export interface Ports {}

type Port<K extends string> = Ports extends Record<K, infer P> ? P : never

/** Read access to a cluster. Passed to a command's `plan`. */
export type ProxmoxPort = Port<'proxmox'>
/** Write access to a cluster. Passed to a worker's `run`. */
export type ProxmoxWriterPort = Port<'proxmoxWriter'>
/** Access to hosts and clusters as root@pam. Passed to workers whose jobs require root. */
export type ProxmoxRootPort = Port<'proxmoxRoot'>
/** Access through the access management tokens. Passed to workers that change access rights. */
export type ProxmoxAccessPort = Port<'proxmoxAccess'>
/** The user-facing texts that all commands share, in one language. */
export type Strings = Port<'strings'>
