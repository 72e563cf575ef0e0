# blipmq-VERSION-image-PLATFORM.tar is this image, made by image.sh without a Docker engine. To build it
# with one: docker build distribution/target/stage/image
FROM scratch
ADD base.tar.gz /
ADD blipmq.tar.gz /
ENV PATH=/usr/bin:/bin
ENV BLIPMQ_HEAP=50%
USER 10001:10001
WORKDIR /var/lib/blipmq
VOLUME ["/var/lib/blipmq"]
EXPOSE 7878 9090
HEALTHCHECK CMD ["/usr/lib/blipmq/bin/health"]
ENTRYPOINT ["/usr/lib/blipmq/bin/container"]
CMD ["start"]
