# docker load --input blipmq-2.0.0-image-linux-x64.tar
# docker compose up -d && docker compose logs blipmq    shows the API key
services:
  blipmq:
    image: blipmq:2.0.0
    restart: unless-stopped
    ports:
      - "127.0.0.1:7878:7878"
      - "127.0.0.1:9090:9090"
    volumes:
      - messages:/var/lib/blipmq
    # Half of it is the heap.
    mem_limit: 1g
volumes:
  messages:
