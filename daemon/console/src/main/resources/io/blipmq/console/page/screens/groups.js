// All groups of all topics. Who is furthest behind is on top.
import { html } from '../lit-html.js';
import { field } from '../fields.js';
import { head } from '../frame.js';
import { groupColumns, topicColumn } from '../group-table.js';
import { Listing } from '../listing.js';

/** @param {import('../app.js').app} app */
export default function groups(app) {
  /** With a pattern in the address, the list has the topics in which one group is furthest behind. */
  const byTopic = () => (app.query.has('pattern') ? { totals: false, sort: 'lag', pattern: app.query.get('pattern'), group: app.query.get('group') } : undefined);
  const list = new Listing(app, {
    path: '/groups',
    member: 'groups',
    thing: 'group',
    key: group => `${group.topic} ${group.group}`,
    columns: [groupColumns[0], topicColumn, ...groupColumns.slice(1)],
    order: 'Lag',
    parameters: () => ({ ...byTopic(), prefix: app.query.get('prefix'), search: app.query.get('search') }),
    search: () => app.query.get('search') ?? app.query.get('prefix'),
  });
  return {
    title: 'Groups',
    ...list.updates,
    view: () => html`
      ${head(app, 'Groups')}
      ${byTopic() ? html`<p class="notice">One row for each topic of ${app.query.get('pattern')}, up to the 1,000 with the highest lag. <a href="#/groups">All groups</a></p>` : ''}
      <div class="filters" role="search">${field(app, 'search', 'Part of a name')} ${field(app, 'prefix', 'Topic prefix')} ${list.total()}</div>
      ${list.view(html`<strong>No groups</strong>A group shares the messages of a topic among its consumers, and remembers its position.
        <br><code>blipmq sub orders --group billing</code>`)}`,
  };
}
