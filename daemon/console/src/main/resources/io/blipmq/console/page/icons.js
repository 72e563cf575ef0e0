// Lines on a grid of 20 by 20, in the colour of the text around them.
import { html } from './lit-html.js';

const paths = {
  overview: 'M3 11h3l2.5-6 3.5 11 2.5-5H17',
  topics: 'M4 5h12M4 10h12M4 15h7',
  groups: 'M7 9a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5ZM2.5 16c0-2.5 2-4.2 4.5-4.2s4.5 1.7 4.5 4.2M13 9.2a2.2 2.2 0 1 0-.4-4.3M14 12c2 .3 3.5 1.9 3.5 4',
  dead: 'M10 3.5 17.5 16.5h-15ZM10 8.5v3.5M10 14.3v.01',
  delayed: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14ZM10 6v4l2.7 1.7',
  schedules: 'M3.5 5h13v11.5h-13ZM3.5 8.5h13M7 3v3.5M13 3v3.5',
  retained: 'M5.5 3.5h9v13l-4.5-3-4.5 3Z',
  publish: 'M17 3 9 11M17 3l-5 14-3-6-6-3Z',
  connections: 'M6.5 3v4M11.5 3v4M4.5 7h9v3a4.5 4.5 0 0 1-9 0ZM9 14.5V17h7',
  connectors: 'M3 6.5h14l-3-3M17 13.5H3l3 3',
  sessions: 'M3 4.5h14v9H3ZM7 17h6M10 13.5V17',
  journal: 'M4 5.5c0-3 12-3 12 0v9c0 3-12 3-12 0ZM4 5.5c0 3 12 3 12 0M4 10c0 3 12 3 12 0',
  keys: 'M13 9.5a3.2 3.2 0 1 0-3-2.1L3.5 14v2.5H6V15h1.5v-1.5H9l2.3-2.3c.5.2 1.1.3 1.7.3',
  bans: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14ZM5 5l10 10',
  cluster: 'M10 7a2.2 2.2 0 1 0 0-4.4A2.2 2.2 0 0 0 10 7ZM4.8 17a2.2 2.2 0 1 0 0-4.4 2.2 2.2 0 0 0 0 4.4ZM15.2 17a2.2 2.2 0 1 0 0-4.4 2.2 2.2 0 0 0 0 4.4ZM8.9 6.8l-3 5.9M11.1 6.8l3 5.9M7 14.8h6',
  settings: 'M3 6h7M14 6h3M3 14h3M10 14h7M12 4v4M8 12v4',
  audit: 'M5 3h7l3 3v11H5ZM8 9h4M8 12.5h4',
  search: 'M9 14.5a5.5 5.5 0 1 0 0-11 5.5 5.5 0 0 0 0 11ZM13 13l4 4',
  menu: 'M3 6h14M3 10h14M3 14h14',
  pause: 'M7.5 5v10M12.5 5v10',
  play: 'M7 4.5v11l8-5.5Z',
  check: 'M10 17.5a7.5 7.5 0 1 0 0-15 7.5 7.5 0 0 0 0 15ZM6.5 10.2l2.4 2.4 4.6-5',
  folder: 'M3 5h5l1.5 2H17v9H3Z',
  next: 'M8 5.5l4.5 4.5L8 14.5',
  copy: 'M7 7h9v9H7ZM4 13V4h9',
  close: 'M5 5l10 10M15 5 5 15',
};

/** @param {keyof typeof paths} name */
export const icon = name => html`<svg viewBox="0 0 20 20" fill="none" stroke="currentColor" stroke-width="1.6" stroke-linecap="round" stroke-linejoin="round" aria-hidden="true"><path d=${paths[name]}></path></svg>`;

export const logo = html`<svg viewBox="0 0 32 32" aria-hidden="true"><rect width="32" height="32" rx="8" fill="#0f766e"></rect><path d="M5 17h6l3-8 4 14 3-6h6" fill="none" stroke="#fff" stroke-width="2.6" stroke-linecap="round" stroke-linejoin="round"></path></svg>`;
