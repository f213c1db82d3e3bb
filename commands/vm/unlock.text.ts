/** The texts, phrases and examples of `vm unlock`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Remove the lock of an interrupted task',
    act: 'Unlock [a guest]',
    aliases: [],
    args: { guest: 'Name or VMID' },
    strings: {
      title: 'Unlock {guest}',
      running: 'Unlocking {guest}',
      click: 'The web interface cannot unlock a guest',
      notLocked: '{guest} is not locked',
      unfinished: 'What the interrupted task ({lock}) has left unfinished is not repaired.',
    },
    errors: {
      'lock-in-use': {
        says: 'The task {type} is still running on {node}. It removes the lock when it ends.',
        hint: 'vm show {vmid}',
      },
      'is-hibernated': { says: 'The VM is hibernated. Starting it removes the lock.', hint: 'vm start {vmid}' },
      'container-lock': {
        says: 'Proxmox has no API to unlock a container.',
        hint: 'pct unlock {vmid}   # on {node}',
      },
    },
  },
  es: {
    summary: 'Quitar el bloqueo de una tarea interrumpida',
    act: 'Desbloquear [un guest]',
    aliases: ['desbloquear'],
    args: { guest: 'Nombre o VMID' },
    strings: {
      title: 'Desbloquear {guest}',
      running: 'Desbloqueando {guest}',
      click: 'La interfaz web no puede desbloquear un guest',
      notLocked: '{guest} no tiene ningún bloqueo',
      unfinished: 'No se repara lo que la tarea interrumpida ({lock}) dejó sin terminar.',
    },
    errors: {
      'lock-in-use': 'La tarea {type} sigue en ejecución en {node}. El bloqueo se quitará cuando termine.',
      'is-hibernated': 'La VM está hibernada. Al iniciarla se quita el bloqueo.',
      'container-lock': {
        says: 'Proxmox no tiene API para desbloquear un contenedor.',
        hint: 'pct unlock {vmid}   # en {node}',
      },
    },
  },
})

export const phrases: Phrases = {
  en: ['(unlock|remove the lock of|clear the lock of) {guest}'],
  es: ['desbloquear {guest}'],
}

export const examples: Example[] = [{ input: 'vm unlock web1', answers: true }]
