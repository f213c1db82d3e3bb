/** The texts, phrases and examples of `backup schedule`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the backup jobs, or schedule one',
    act: 'Schedule backups',
    aliases: [],
    args: {
      guests: 'Names or VMIDs with commas, or all',
      at: 'In the time zone of the nodes: 02:30, sat 22:00, mon..fri 21:00',
      pool: 'All guests in this pool',
      storage: 'Default: a Proxmox Backup Server, else a shared storage',
      keep: 'Backups to keep of each guest. Default: all',
    },
    strings: {
      title: 'Schedule backups to {storage}: {at}',
      click: 'Datacenter, "Backup", "Add"',
      list: 'Backup jobs: {count}',
      add: 'To add one: `/pve backup schedule all 02:30`',
      schedule: 'Schedule',
      everyHour: '{at}: minute {minute} of EVERY hour. For the time of day, write {minute}:00.',
      all: 'all',
      except: 'except {vmids}',
      disabled: 'disabled',
      unused: 'No guest has VMID {vmids}. The next one that gets it is backed up or excluded in its place.',
      prunesUnchecked:
        'Some backups on {storage} could not be checked. Those of deleted guests with the same VMIDs would be deleted too.',
      prunesEarlier: 'It also deletes the backups of deleted guests that had VMID {vmids}.',
      retention: 'Retention',
      keepsAll: 'all backups are kept; keep: sets a limit',
      last: 'the last {keep}',
      prunes: 'Each run deletes the older backups of these guests on {storage}, also those made by hand.',
    },
    errors: {
      'bad-schedule': {
        says: '"{at}" is not a schedule of Proxmox.',
        hint: 'Write it like 02:30, sat 22:00 or mon..fri 21:00.',
      },
    },
  },
  es: {
    summary: 'Listar los trabajos de respaldo, o programar uno',
    act: 'Programar respaldos',
    aliases: ['programar'],
    args: {
      guests: 'Nombres o VMID con comas, o todos',
      at: 'En la zona horaria de los nodos: 02:30, sat 22:00, mon..fri 21:00',
      pool: 'Todos los guests de este pool',
      storage: 'Por defecto: un Proxmox Backup Server, o un almacenamiento compartido',
      keep: 'Respaldos que se conservan de cada guest. Por defecto: todos',
    },
    strings: {
      title: 'Programar respaldos en {storage}: {at}',
      click: 'Datacenter, «Backup», «Add»',
      list: 'Trabajos de respaldo: {count}',
      add: 'Para agregar uno: `/pve backup schedule todos 02:30`',
      schedule: 'Horario',
      everyHour: '{at}: el minuto {minute} de CADA hora. Para la hora del día, escribe {minute}:00.',
      all: 'todos',
      except: 'excepto {vmids}',
      disabled: 'desactivado',
      unused: 'Ningún guest tiene el VMID {vmids}. El próximo que lo reciba se respalda o se excluye en su lugar.',
      prunesUnchecked:
        'No se pudieron revisar todos los respaldos de {storage}. También se eliminarían los de guests eliminados con los mismos VMID.',
      prunesEarlier: 'También elimina los respaldos de los guests eliminados que tenían el VMID {vmids}.',
      retention: 'Retención',
      keepsAll: 'se conservan todos; keep: fija un límite',
      last: 'los últimos {keep}',
      prunes:
        'Cada ejecución elimina los respaldos más antiguos de estos guests en {storage}, también los hechos a mano.',
    },
    errors: {
      'bad-schedule': {
        says: '«{at}» no es un horario de Proxmox.',
        hint: 'Escríbelo como 02:30, sat 22:00 o mon..fri 21:00.',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    'schedule (|a daily|a weekly) (backup|backups) (|{guest})',
    '(|set up|create a) (daily|weekly) (backup|backups) (|{guest})',
    'set up backups',
    ['(schedule|schedule daily|daily|weekly|set up daily) (backup|backups) of all vms', 'guests:all'],
    ['back up everything (daily|weekly)', 'guests:all'],
    'show (backup|backups) (schedule|jobs)?',
    'when do backups run?',
    'scheduled backups?',
  ],
  es: ['programar un respaldo diario de {guest}', ['respaldar todo cada noche', 'guests:all']],
}

export const examples: Example[] = [
  { input: 'backup schedule', answers: true },
  { input: 'backup schedule all 02:30', plans: 'backup-schedule' },
  { input: 'backup schedule web1,db1 sat 22:00 keep:4', plans: 'backup-schedule' },
  { input: 'backup schedule web1 whenever', refuses: 'bad-schedule' },
]
